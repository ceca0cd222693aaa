/**
 * Follows an etcd or MetaStore cluster through its client API, verifies the copy, and takes over from it.
 *
 * <p>Start at {@link io.metastore.server.internal.features.standby.Standby}. Only the leader copies from the source, and every change goes
 * through the standby's own Raft log, where {@code StandbySteps} of the storage module applies it.
 *
 * <pre>{@code
 * Source --+-- snapshot: Seed ---------------------+-- RecordWriter --+
 *          +-- watch: SourceWatch, EventCopier ----+                  +--> StepLog --> Raft
 *          +-- polls: LeaseSync, AuthSync, Verifier ------------------+
 * }</pre>
 *
 * <p>The package {@code promotion} uses {@code following}, and both use {@code source}.
 *
 * <p>The reasons for this design:
 *
 * <ul>
 *   <li>The role is replicated state, so no flag can make a standby writable, or a promoted cluster follow again.
 *   <li>Snapshots pass through the log too. Restoring one on each member would give each a different revision, and
 *       replacing the leader's state outside the log would need a second engine within the memory budget. A later seed
 *       blocks the apply thread, and keeps the history that both clusters have in common, so it cannot repair a
 *       mismatch there.
 *   <li>A long watch replay and a HashKV both block etcd's writes. So the standby downloads a snapshot instead of the
 *       first, and compares a large store by paged reads instead of the second.
 *   <li>Steps are numbered within a session, so many can be in flight. If one is lost, the later ones are ignored, and
 *       a new session resumes from the replicated state.
 *   <li>A session uses one member of the source, which may lag. So it makes a linearizable read there before each lease
 *       list, hash and snapshot.
 *   <li>The fence is a CORRUPT alarm, under which the reads, watches and lease queries that copy the last changes still
 *       work. NOSPACE would permit deletes and expiry. Revoking permissions would need auth, and stop neither root nor
 *       expiry.
 *   <li>A MetaStore source enforces the rest of the fence before it proposes anything, so every release applies its log
 *       alike.
 *   <li>The stores are compared before the fence is raised, so that clients do not wait for that. A difference in the
 *       values written just before the fence is therefore found only after the promotion.
 *   <li>After a crash during a promotion, the next session first commits a step of its own, after which the interrupted
 *       promotion can no longer commit. It then lifts the fence.
 * </ul>
 */
@NullMarked
package io.metastore.server.internal.features.standby;

import org.jspecify.annotations.NullMarked;
