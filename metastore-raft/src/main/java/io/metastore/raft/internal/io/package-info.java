/** File system helpers. Not API. */
@NullMarked
package io.metastore.raft.internal.io;

import org.jspecify.annotations.NullMarked;
