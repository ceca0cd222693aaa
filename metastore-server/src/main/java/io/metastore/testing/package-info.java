/**
 * Deprecated support for JUnit 5 tests with a single member. Use {@code io.metastore.embedded.testing} in the
 * metastore-embedded artifact.
 */
@NullMarked
package io.metastore.testing;

import org.jspecify.annotations.NullMarked;
