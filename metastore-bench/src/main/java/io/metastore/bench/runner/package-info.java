/** Alternates measurements between servers, warms them up and times their starts. */
@NullMarked
package io.metastore.bench.runner;

import org.jspecify.annotations.NullMarked;
