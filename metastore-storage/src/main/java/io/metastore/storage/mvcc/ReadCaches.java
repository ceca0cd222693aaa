package io.metastore.storage.mvcc;

/**
 * The in-memory structures that speed up range reads. All are derived from the engine's content on demand, so a restart
 * or a snapshot restore starts with a new, empty set.
 */
record ReadCaches(KeyIndex index, VersionIndex versions, ValueLoader values, RangeChanges changes) {

    /** Together they use at most {@link MvccConfig#cacheBytes}. */
    static ReadCaches empty(MvccStore store) {
        long sixteenth = store.config().cacheBytes() / 16;
        return new ReadCaches(
                new KeyIndex(store.keys(), store.history(), 5 * sixteenth, store::checkSettled),
                new VersionIndex(store.history(), 3 * sixteenth),
                new ValueLoader(store.history(), store.keys(), 7 * sixteenth),
                new RangeChanges(store, sixteenth));
    }

    long bytes() {
        return index.bytes() + versions.bytes() + values.bytes() + changes.bytes();
    }
}
