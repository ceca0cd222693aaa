/** Starts, suspends and stops server processes, each in its own directory. */
@NullMarked
package io.metastore.bench.cluster;

import org.jspecify.annotations.NullMarked;
