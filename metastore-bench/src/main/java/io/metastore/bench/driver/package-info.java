/** The load engine: runs scripts on workers in a closed or open loop, checks responses and records latencies. */
@NullMarked
package io.metastore.bench.driver;

import org.jspecify.annotations.NullMarked;
