/** Scripts for the workloads W1 to W6 of the Go project axfor/MetaStore, and the {@code workload} command. */
@NullMarked
package io.metastore.bench.workload;

import org.jspecify.annotations.NullMarked;
