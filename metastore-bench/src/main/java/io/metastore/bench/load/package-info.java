/** Scripts that repeat one kind of request. */
@NullMarked
package io.metastore.bench.load;

import org.jspecify.annotations.NullMarked;
