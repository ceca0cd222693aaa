/** Samples CPU, memory and disk usage from {@code /proc}, and summarizes and formats measurements. */
@NullMarked
package io.metastore.bench.measure;

import org.jspecify.annotations.NullMarked;
