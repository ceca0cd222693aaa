/**
 * The foundations, which use neither the network nor a running Raft node.
 *
 * <ul>
 *   <li>{@code auth}: passwords and tokens. Start at {@code Tokens}.
 *   <li>{@code data}: the data directory and disk space. Start at {@code DataDirectory}.
 *   <li>{@code files}: rotated log files.
 *   <li>{@code memory}: the memory budget and its accounts. Start at {@code MemoryBudget}.
 *   <li>{@code metrics}: the registry, the text format and the log of slow requests. Start at {@code Metrics}.
 *   <li>{@code scheduler}: fair turns for reads and writes. Start at {@code FairLane} and {@code WriteWindow}.
 * </ul>
 */
@NullMarked
package io.metastore.server.internal.base;

import org.jspecify.annotations.NullMarked;
