/** Workarounds for jraft, each listed in docs/internals/dependency-workarounds.md. Internal: not part of the API. */
@NullMarked
package io.metastore.raft.internal.workaround;

import org.jspecify.annotations.NullMarked;
