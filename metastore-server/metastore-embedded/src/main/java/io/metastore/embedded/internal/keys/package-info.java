/** Reads and writes keys within a namespace. */
@NullMarked
package io.metastore.embedded.internal.keys;

import org.jspecify.annotations.NullMarked;
