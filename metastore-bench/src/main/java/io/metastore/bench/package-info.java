/** The command line of the benchmark tool. */
@NullMarked
package io.metastore.bench;

import org.jspecify.annotations.NullMarked;
