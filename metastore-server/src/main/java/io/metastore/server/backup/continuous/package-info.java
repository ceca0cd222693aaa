/**
 * Continuous backup and point-in-time restore. Each member writes the log entries that it applies, and periodic
 * snapshots, to its own subdirectory. A restore replays the entries on a snapshot with the member's state machine.
 */
@NullMarked
package io.metastore.server.backup.continuous;

import org.jspecify.annotations.NullMarked;
