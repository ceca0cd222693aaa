/**
 * The embedding API and the command-line entry point.
 */
@NullMarked
package io.metastore.server;

import org.jspecify.annotations.NullMarked;
