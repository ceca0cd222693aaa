/**
 * Automatic compaction, in periodic or revision mode.
 */
@NullMarked
package io.metastore.server.compaction;

import org.jspecify.annotations.NullMarked;
