/** The {@code scale} command: the cost of an operation as keys, values, connections, watchers or leases grow. */
@NullMarked
package io.metastore.bench.scale;

import org.jspecify.annotations.NullMarked;
