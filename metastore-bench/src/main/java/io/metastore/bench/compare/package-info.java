/** The {@code compare} and {@code smoke} commands, and the measurements of restarts, failover and maintenance. */
@NullMarked
package io.metastore.bench.compare;

import org.jspecify.annotations.NullMarked;
