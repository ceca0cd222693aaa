/**
 * A single member for JUnit 5 tests that use raw gRPC stubs. Other tests should use {@code io.metastore.embedded.testing} in the
 * metastore-embedded artifact.
 */
@NullMarked
package io.metastore.testing;

import org.jspecify.annotations.NullMarked;
