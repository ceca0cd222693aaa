package io.metastore.storage.mvcc.internal.count;

import io.metastore.storage.mvcc.Key;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the {@link CountBlocks} that cover a range, with their live key counts at one revision. Not thread-safe.
 */
public final class BlockCopy {
    private final long revision;
    private final @Nullable Key end;
    private final List<Key> starts = new ArrayList<>();
    private long[] counts = new long[16];
    private @Nullable Key afterLast;

    /**
     * @param revision the revision of the counts
     * @param end the end of the range; null means unbounded
     */
    BlockCopy(long revision, @Nullable Key end) {
        this.revision = revision;
        this.end = end;
    }

    public long revision() {
        return revision;
    }

    public int size() {
        return starts.size();
    }

    public Key start(int block) {
        return starts.get(block);
    }

    /** Where the next block starts; null if none does. */
    public @Nullable Key end(int block) {
        return block + 1 < starts.size() ? starts.get(block + 1) : afterLast;
    }

    public long count(int block) {
        return counts[block];
    }

    /**
     * Whether the key lies after the range.
     */
    boolean isBehind(Key key) {
        return end != null && key.compareTo(end) >= 0;
    }

    /**
     * Returns false if the block starts after the range.
     */
    public boolean add(Key start, long count) {
        if (isBehind(start)) {
            return false;
        }
        int size = starts.size();
        if (size == counts.length) {
            counts = Arrays.copyOf(counts, 2 * size);
        }
        starts.add(start);
        counts[size] = count;
        return true;
    }

    /**
     * Sets the start of the first block after the copied ones.
     */
    void endsAt(@Nullable Key next) {
        afterLast = next;
    }

    /**
     * Undoes a change made after the revision, if its key is in a block from {@code first} on.
     */
    void undo(LiveDelta delta, int first) {
        if (afterLast != null && delta.key().compareTo(afterLast) >= 0) {
            return;
        }
        int low = first;
        int high = starts.size() - 1;
        if (high < first || delta.key().compareTo(starts.get(first)) < 0) {
            return;
        }
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (starts.get(middle).compareTo(delta.key()) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        counts[low] -= delta.sign();
    }
}
