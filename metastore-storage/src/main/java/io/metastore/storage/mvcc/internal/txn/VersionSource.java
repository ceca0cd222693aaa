package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.cache.ValueLoader;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The live versions of keys at one revision. Versions may come without their values; {@link #fill} loads those. */
public interface VersionSource {
    /** The live version of a key, or null. */
    @Nullable
    KeyVersion metadata(Key key);

    /** Like {@link #metadata}, with the value loaded. */
    default @Nullable KeyVersion withValue(Key key) {
        KeyVersion version = metadata(key);
        if (version == null || version.isFull()) {
            return version;
        }
        List<KeyVersion> one = Arrays.asList(version);
        fill(one);
        return one.get(0);
    }

    /** The live versions in a range, in ascending or descending key order. */
    Versions versions(KeyRange range, boolean reverse);

    long count(KeyRange range);

    /**
     * Like {@link #count}, for a page that a client may continue.
     *
     * @param last the page's last key
     * @param passed the number of live keys that precede it in the direction of the page
     */
    default long countPaged(KeyRange range, boolean reverse, Key last, long passed) {
        return count(range);
    }

    /** Drops the value of a version if it can be loaded again. */
    KeyVersion slim(KeyVersion version);

    /** Replaces each version in the list by the same version with its value. */
    void fill(List<KeyVersion> versions);

    /** Loads values ahead of the iteration. Batches double in size, so stopping early wastes at most half the reads. */
    default Versions withValues(Versions versions) {
        return new Versions() {
            private final List<KeyVersion> batch = new ArrayList<>();
            private int position;

            @Override
            public @Nullable KeyVersion next() {
                if (position == batch.size()) {
                    int keys = Math.min(2 * position + 1, ValueLoader.BATCH_KEYS);
                    batch.clear();
                    position = 0;
                    long bytes = 0;
                    while (batch.size() < keys && bytes < ValueLoader.BATCH_BYTES) {
                        KeyVersion version = versions.next();
                        if (version == null) {
                            break;
                        }
                        batch.add(version);
                        bytes += version.keyValueLength();
                    }
                    fill(batch);
                }
                return batch.isEmpty() ? null : batch.get(position++);
            }
        };
    }

    /** An iterator over versions. */
    interface Versions {
        /** The next version; null at and after the end. */
        @Nullable
        KeyVersion next();

        /** Stops at the first version that fails the test. */
        default boolean allMatch(Predicate<KeyVersion> test) {
            for (KeyVersion version = next(); version != null; version = next()) {
                if (!test.test(version)) {
                    return false;
                }
            }
            return true;
        }
    }
}
