/** The {@code workload} command. Start with {@code Workload}, then {@code Run} and {@code Comparison}. */
@NullMarked
package io.metastore.bench.workload;

import org.jspecify.annotations.NullMarked;
