/** Starts server processes, and reads the resources that a server has used. */
@NullMarked
package io.metastore.bench.server;

import org.jspecify.annotations.NullMarked;
