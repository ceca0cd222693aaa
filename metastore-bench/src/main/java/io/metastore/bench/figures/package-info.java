/** Measured values, their medians and ratios, and their text. */
@NullMarked
package io.metastore.bench.figures;

import org.jspecify.annotations.NullMarked;
