/** JMH microbenchmarks of single operations, on an embedded member and on the store alone. */
@NullMarked
package io.metastore.bench.jmh;

import org.jspecify.annotations.NullMarked;
