package io.metastore.storage.bolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The entries of the root bucket: each bucket's name and root page ID. */
final class RootEntries implements BoltEntries {
    private final List<BoltBucket> buckets;
    private final List<Long> roots;
    private int next;

    /** @param roots the root page IDs of the buckets written so far */
    RootEntries(List<BoltBucket> buckets, List<Long> roots) {
        this.buckets = buckets;
        this.roots = roots;
    }

    static byte[] name(BoltBucket bucket) {
        return bucket.name().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public boolean next() {
        return next++ < buckets.size();
    }

    @Override
    public byte[] key() {
        return name(buckets.get(next - 1));
    }

    @Override
    public byte[] value() {
        return ByteBuffer.allocate(BoltFormat.BUCKET_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(roots.get(next - 1))
                .array();
    }

    @Override
    public int valueStart() {
        return 0;
    }

    @Override
    public int valueLength() {
        return BoltFormat.BUCKET_BYTES;
    }

    @Override
    public void pause() {}

    @Override
    public void close() {}
}
