package io.metastore.storage.backup;

import io.metastore.storage.bolt.BoltEntries;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a table that fits in memory.
 */
final class TableEntries implements BoltEntries {
    private final Iterator<Map.Entry<byte[], byte[]>> rest;
    private Map.@Nullable Entry<byte[], byte[]> at;

    TableEntries(SortedMap<byte[], byte[]> table) {
        this.rest = table.entrySet().iterator();
    }

    /** Creates a table that sorts its keys like a bucket. */
    static SortedMap<byte[], byte[]> newTable() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }

    @Override
    public boolean next() {
        if (!rest.hasNext()) {
            return false;
        }
        at = rest.next();
        return true;
    }

    @Override
    public byte[] key() {
        return entry().getKey();
    }

    @Override
    public byte[] value() {
        return entry().getValue();
    }

    @Override
    public int valueStart() {
        return 0;
    }

    @Override
    public int valueLength() {
        return entry().getValue().length;
    }

    @Override
    public void pause() {}

    @Override
    public void close() {}

    private Map.Entry<byte[], byte[]> entry() {
        Map.Entry<byte[], byte[]> entry = at;
        if (entry == null) {
            throw new IllegalStateException("the cursor is not at an entry");
        }
        return entry;
    }
}
