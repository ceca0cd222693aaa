/**
 * Routes the logs of the relocated libraries to the application's SLF4J backend, without JVM-wide handlers. The build replaces
 * references to SLF4J's and java.util.logging's factories with {@link io.metastore.embedded.internal.logging.Loggers} and {@link
 * io.metastore.embedded.internal.logging.JulLogger}. It copies those two without relocation, so they can have no nested class,
 * and use no relocated one.
 */
@NullMarked
package io.metastore.embedded.internal.logging;

import org.jspecify.annotations.NullMarked;
