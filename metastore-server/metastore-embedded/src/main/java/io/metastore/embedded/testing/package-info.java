/** Clusters for tests, with fault injection. Only {@link io.metastore.embedded.testing.MetaStoreTest} needs JUnit. */
@NullMarked
package io.metastore.embedded.testing;

import org.jspecify.annotations.NullMarked;
