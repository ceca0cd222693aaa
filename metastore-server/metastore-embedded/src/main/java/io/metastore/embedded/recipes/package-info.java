/**
 * Coordination that recovers from outages, lost leases and compaction. The recipes use only the public client, so they work in
 * process and remotely.
 */
@NullMarked
package io.metastore.embedded.recipes;

import org.jspecify.annotations.NullMarked;
