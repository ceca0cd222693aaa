/**
 * Copies the source's changes into the standby's Raft log.
 *
 * <p>{@code SessionLoop} runs one {@code Session} per connection and term. {@code Continuity} first checks that the source
 * continues the copy, and {@code Lag} holds linearizable reads until the copy is current. After a promotion, the loop runs
 * {@code FormerSource} instead, whose {@code FenceKeeper} keeps the source fenced.
 */
@NullMarked
package io.metastore.server.internal.features.standby.following;

import org.jspecify.annotations.NullMarked;
