/** Scripts that repeat one kind of request, and the {@code load} command. */
@NullMarked
package io.metastore.bench.load;

import org.jspecify.annotations.NullMarked;
