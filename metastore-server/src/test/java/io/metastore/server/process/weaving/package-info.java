/** Packaged members with some classes changed: how failpoints and mutants get into a server that has no code for them. */
@NullMarked
package io.metastore.server.process.weaving;

import org.jspecify.annotations.NullMarked;
