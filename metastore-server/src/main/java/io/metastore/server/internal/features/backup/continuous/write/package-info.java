/**
 * Writes a member's continuous backup. Start at {@code ContinuousBackup}.
 *
 * <pre>{@code
 * apply thread --> EntryBuffer --> IncrementLoop --> ChainWriter --> increments
 * Raft log ------> AppliedLog -----^ (the entries that the buffer dropped)
 * state ---------> SnapshotLoop --> snapshots, then Upkeep and Retention
 * }</pre>
 *
 * <p>After a restart, {@code Resumption} and {@code Lineage} decide whether the member may continue its last chain.
 */
@NullMarked
package io.metastore.server.internal.features.backup.continuous.write;

import org.jspecify.annotations.NullMarked;
