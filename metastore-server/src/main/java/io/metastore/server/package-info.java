/** The embedding API, the command-line entry point, and the start-up code that wires a member together. */
@NullMarked
package io.metastore.server;

import org.jspecify.annotations.NullMarked;
