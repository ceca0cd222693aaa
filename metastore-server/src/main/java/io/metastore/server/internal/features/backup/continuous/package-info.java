/**
 * Continuous backup and point-in-time restore. Each member writes the log entries that it applies, and periodic
 * snapshots, to its own subdirectory. A restore replays the entries on a snapshot with the member's state machine.
 *
 * <p>A member's directory holds {@code Chain}s of {@code FullSnapshot}s and {@code Increment}s. The chains of all members
 * that applied one Raft log form a {@code Timeline}. This package has those files, which {@code write} and
 * {@code restore} share.
 * {@code docs/internals/backup-format.md} specifies the files.
 */
@NullMarked
package io.metastore.server.internal.features.backup.continuous;

import org.jspecify.annotations.NullMarked;
