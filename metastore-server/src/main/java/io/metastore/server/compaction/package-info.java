/** Automatic compaction, defragmentation and the reclaiming of disk space. */
@NullMarked
package io.metastore.server.compaction;

import org.jspecify.annotations.NullMarked;
