/** JMH micro-benchmarks of single operations. {@code Tables} lists those of the performance report. */
@NullMarked
package io.metastore.bench.jmh;

import org.jspecify.annotations.NullMarked;
