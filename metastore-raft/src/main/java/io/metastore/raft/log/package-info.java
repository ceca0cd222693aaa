/** The Raft log on disk: fixed-size, append-only segments with corruption detection. Payloads are opaque bytes. */
@NullMarked
package io.metastore.raft.log;

import org.jspecify.annotations.NullMarked;
