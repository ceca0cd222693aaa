package io.metastore.raft;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A committed entry that is about to be applied.
 *
 * @param data a separate view of the payload; do not modify the bytes
 * @param proposal the pending proposal if this member made it, otherwise null
 */
public record CommittedEntry(
        long index, long term, ByteBuffer data, @Nullable Proposal proposal) {}
