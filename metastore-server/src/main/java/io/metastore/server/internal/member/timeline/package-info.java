/**
 * Timelines. Read {@code TimelineKeeper} first: it decides on the ID, and {@code TimelineDriver} acts. {@code ForcedCluster}
 * begins a new timeline, and {@code RelatedClusters} decides between two that meet.
 */
@NullMarked
package io.metastore.server.internal.member.timeline;

import org.jspecify.annotations.NullMarked;
