package io.metastore.storage.mvcc.internal.count;

import io.metastore.storage.mvcc.KeyRange;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Recent key creations and deletions, used to roll current counts back to a recent revision.
 * Guarded by {@link KeyCounts}.
 *
 * <p>With 10 keys now, and +1 at revisions 6 and 7, the count at revision 5 is 8. Once the delta of revision 6 is dropped,
 * the {@link #floor} is 6, and the ring can no longer give the count at 5.
 */
public final class RecentDeltas {
    /** A key may be as long as a request. */
    private static final long MAX_KEY_BYTES = 4 << 20;

    private final @Nullable LiveDelta[] ring;
    private long added;
    private long dropped;
    private long keyBytes;
    private long floor;

    /**
     * Creates an empty ring.
     *
     * @param capacity a power of two
     */
    public RecentDeltas(int capacity, long floor) {
        this.ring = new LiveDelta[capacity];
        this.floor = floor;
    }

    /**
     * The oldest revision that counts can be rolled back to. All later deltas are retained.
     */
    public long floor() {
        return floor;
    }

    public void add(LiveDelta delta) {
        keyBytes += delta.key().length();
        while (added - dropped == ring.length || (keyBytes > MAX_KEY_BYTES && dropped < added)) {
            dropOldest();
        }
        ring[slot(added)] = delta;
        added++;
    }

    private void dropOldest() {
        int slot = slot(dropped);
        LiveDelta oldest = ring[slot];
        if (oldest != null) {
            floor = oldest.revision();
            keyBytes -= oldest.key().length();
            ring[slot] = null;
        }
        dropped++;
    }

    /** Sum of the deltas after {@code revision} of keys in the range. */
    public long sumAfter(long revision, KeyRange range) {
        long[] sum = {0};
        forEachAfter(revision, delta -> {
            if (range.contains(delta.key())) {
                sum[0] += delta.sign();
            }
        });
        return sum[0];
    }

    void forEachAfter(long revision, Consumer<LiveDelta> visitor) {
        for (long i = added - 1; i >= dropped; i--) {
            LiveDelta delta = ring[slot(i)];
            if (delta == null || delta.revision() <= revision) {
                break;
            }
            visitor.accept(delta);
        }
    }

    private int slot(long number) {
        return (int) number & (ring.length - 1);
    }
}
