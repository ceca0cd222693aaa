/** Calls the source cluster, finds its members and fences it. Start at {@code Source}. */
@NullMarked
package io.metastore.server.internal.features.standby.source;

import org.jspecify.annotations.NullMarked;
