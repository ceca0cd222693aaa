/** Alternates measurements between servers and warms them up. */
@NullMarked
package io.metastore.bench.runner;

import org.jspecify.annotations.NullMarked;
