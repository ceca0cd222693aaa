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
 * <ul>
 *   <li>Following: {@code SessionLoop} runs one {@code Session} per connection and term. {@code Continuity} first checks
 *       that the source continues the copy, and {@code Lag} holds linearizable reads until the copy is current.
 *   <li>Promotion: {@code Promoter} runs a {@code Switchover}, which raises the {@code Fence}. {@code SourceSearch} looks
 *       for a source that is said to be lost. {@code FormerSource} does the work that remains afterwards, and
 *       {@code FenceKeeper} keeps the source fenced.
 * </ul>
 */
@NullMarked
package io.metastore.server.internal.features.standby;

import org.jspecify.annotations.NullMarked;
