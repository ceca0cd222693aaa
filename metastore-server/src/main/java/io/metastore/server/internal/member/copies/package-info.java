/**
 * Tells a member from a copy of its data. Read {@code Placement} first: it decides with {@code Seating}, and {@code
 * PlacementDriver} acts. {@code RestoreWait} holds a restored member back while its old cluster runs.
 */
@NullMarked
package io.metastore.server.internal.member.copies;

import org.jspecify.annotations.NullMarked;
