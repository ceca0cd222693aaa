/**
 * Reads a continuous backup, and restores a point in time from it. Start at {@code BackupCommand}.
 *
 * <pre>{@code
 * Catalog --> Ancestry --> Target.Point in a Span --> Replay --> Export, UndoPlanner
 * }</pre>
 */
@NullMarked
package io.metastore.server.internal.features.backup.continuous.restore;

import org.jspecify.annotations.NullMarked;
