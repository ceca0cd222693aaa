package io.metastore.storage.bolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Traverses all pages reachable from the root. It checks that no page is visited twice, that keys
 * ascend, and that each subtree lies between its branch key and the next. This guarantees
 * termination and sorted output.
 */
final class TreeWalk {
    /** Deeper than the tree of any file that fits a disk. */
    private static final int MAX_LEVELS = 40;

    private final BoltFile file;
    private final BitSet seen;
    /** The size of the pages from the root to the current one. */
    private long heldBytes;

    TreeWalk(BoltFile file) {
        this.file = file;
        this.seen = new BitSet(file.pages());
    }

    void walk(long rootPage, BoltVisitor visitor) throws IOException {
        walk(page(rootPage), new Bounds(null, null), 0, false, new Root(visitor));
    }

    /** Visits the entries of leaf pages. */
    private interface Leaves {
        void entry(BoltPage leaf, int index, byte[] key) throws IOException;
    }

    /** The key interval {@code [from, to)}, where null is unbounded. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Bounds(byte @Nullable [] from, byte @Nullable [] to) {
        boolean contains(byte[] key) {
            return (from == null || Arrays.compareUnsigned(from, key) <= 0)
                    && (to == null || Arrays.compareUnsigned(key, to) < 0);
        }
    }

    private void walk(BoltPage page, Bounds bounds, int level, boolean onlyLast, Leaves leaves) throws IOException {
        if (level == MAX_LEVELS) {
            throw new BoltException(String.format(Locale.ROOT, "page %d: more than %d levels", page.id(), MAX_LEVELS));
        }
        heldBytes += page.size();
        byte[] previous = null;
        for (int i = onlyLast ? Math.max(0, page.count() - 1) : 0; i < page.count(); i++) {
            byte[] key = page.key(i);
            if (!bounds.contains(key) || (previous != null && Arrays.compareUnsigned(previous, key) >= 0)) {
                throw new BoltException(String.format(Locale.ROOT, "page %d: key %d is out of order", page.id(), i));
            }
            previous = key;
            if (page.isLeaf()) {
                leaves.entry(page, i, key);
            } else {
                byte[] next = i + 1 < page.count() ? page.key(i + 1) : bounds.to();
                walk(page(page.child(i)), new Bounds(key, next), level + 1, onlyLast, leaves);
            }
        }
        heldBytes -= page.size();
    }

    private BoltPage page(long id) throws IOException {
        return file.page(id, seen, heldBytes);
    }

    /** The entries of the root are buckets. */
    private final class Root implements Leaves {
        private final BoltVisitor visitor;

        Root(BoltVisitor visitor) {
            this.visitor = visitor;
        }

        @Override
        public void entry(BoltPage leaf, int index, byte[] name) throws IOException {
            byte[] value = leaf.value(index);
            if (!leaf.isBucket(index) || value.length < BoltFormat.BUCKET_BYTES) {
                throw new BoltException(
                        String.format(Locale.ROOT, "page %d: entry %d is not a bucket", leaf.id(), index));
            }
            visitor.bucket(name);
            if (visitor.skipsBucket()) {
                return;
            }
            long root = ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong();
            BoltPage top = root == 0
                    ? new BoltPage(leaf.id(), Arrays.copyOfRange(value, BoltFormat.BUCKET_BYTES, value.length))
                    : page(root);
            if (root == 0 && !top.isLeaf()) {
                throw new BoltException(
                        String.format(Locale.ROOT, "page %d: an inline bucket has branches", leaf.id()));
            }
            if (root == 0) {
                top.usedBytes(top.size());
            }
            walk(top, new Bounds(null, null), 0, visitor.skipsToLastEntry(), (page, i, key) -> {
                if (page.isBucket(i)) {
                    throw new BoltException(String.format(Locale.ROOT, "page %d: a bucket within a bucket", page.id()));
                }
                visitor.entry(key, page.value(i));
            });
        }
    }
}
