package io.metastore.storage.lease;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.RangeSize;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The index of keys attached to leases, stored in the engine by lease ID and key. It is read by
 * cursor, and only the open batch's changes are in memory. Confined to the apply thread, except for
 * the static methods and {@link #storedEnds}.
 */
final class LeaseKeys {
    private static final byte[] EMPTY = {};
    private static final int PAGE_KEYS = 1024;
    private static final int PAGE_BYTES = 256 << 10;

    private final KvEngine engine;
    // The open batch's changes: for each lease and key, whether the key ends up attached.
    private final Map<Long, Map<Key, Boolean>> changes = new HashMap<>();

    private final KeyBounds bounds = new KeyBounds();

    LeaseKeys(KvEngine engine) {
        this.engine = engine;
    }

    void attach(EngineBatch batch, long leaseId, Key key) {
        batch.put(Bucket.LEASE_KEY, row(leaseId, key), EMPTY);
        changesOf(leaseId).put(key, true);
    }

    void detach(EngineBatch batch, long leaseId, Key key) {
        batch.delete(Bucket.LEASE_KEY, row(leaseId, key));
        changesOf(leaseId).put(key, false);
    }

    /** In key order, including the open batch. */
    Iterator<Key> attached(long leaseId) {
        return new AttachedKeys(after -> page(engine, leaseId, after), changes.getOrDefault(leaseId, Map.of()));
    }

    /** See {@link Lessor#endsNow}. */
    List<Key> ends(long leaseId, Predicate<List<Key>> closeEnough) {
        Map<Key, Boolean> changed = changes.getOrDefault(leaseId, Map.of());
        List<Key> stored = storedEnds(leaseId, known -> closeEnough.test(KeyBounds.enclosing(known, changed)));
        List<Key> outer = KeyBounds.enclosing(stored, changed);
        return changed.isEmpty() || closeEnough.test(outer) ? outer : readEnds(leaseId, changed);
    }

    /** Like {@link #ends}, without the open batch. Any thread. */
    List<Key> storedEnds(long leaseId, Predicate<List<Key>> closeEnough) {
        List<Key> known = bounds.get(leaseId);
        return known != null && closeEnough.test(known)
                ? known
                : bounds.load(leaseId, () -> readEnds(leaseId, Map.of()));
    }

    private List<Key> readEnds(long leaseId, Map<Key, Boolean> changed) {
        List<Key> candidates = new ArrayList<>();
        try (Cursor up = engine.cursor(Bucket.LEASE_KEY, idBytes(leaseId), endOf(leaseId));
                Cursor down = engine.reverseCursor(Bucket.LEASE_KEY, idBytes(leaseId), endOf(leaseId))) {
            addFirstKept(up, changed, candidates);
            addFirstKept(down, changed, candidates);
        }
        return KeyBounds.enclosing(candidates, changed);
    }

    /** The first key that the open batch does not detach. */
    private static void addFirstKept(Cursor cursor, Map<Key, Boolean> changed, List<Key> keys) {
        while (cursor.next()) {
            Key key = keyOf(cursor);
            if (changed.getOrDefault(key, true)) {
                keys.add(key);
                return;
            }
        }
    }

    static List<Key> page(EngineReader engine, long leaseId, @Nullable Key after) {
        return page(engine, leaseId, after, PAGE_KEYS, PAGE_BYTES);
    }

    static boolean isFull(List<Key> page) {
        return page.size() == PAGE_KEYS || page.stream().mapToLong(Key::length).sum() >= PAGE_BYTES;
    }

    /**
     * See {@link Lessor#pageOf}.
     */
    static List<Key> page(EngineReader engine, long leaseId, @Nullable Key after, int maxKeys, long enoughBytes) {
        byte[] from = after == null ? idBytes(leaseId) : row(leaseId, after.successor());
        List<Key> keys = new ArrayList<>();
        long bytes = 0;
        try (Cursor cursor = engine.cursor(Bucket.LEASE_KEY, from, endOf(leaseId))) {
            while (keys.size() < maxKeys && bytes < enoughBytes && cursor.next()) {
                Key key = keyOf(cursor);
                keys.add(key);
                bytes += key.length();
            }
        }
        return keys;
    }

    /** See {@link Lessor#sizeOf}. */
    static RangeSize size(EngineReader engine, long leaseId, long maxKeys) {
        long keys = 0;
        long bytes = 0;
        try (Cursor cursor = engine.cursor(Bucket.LEASE_KEY, idBytes(leaseId), endOf(leaseId))) {
            while (keys < maxKeys && cursor.next()) {
                keys++;
                bytes += cursor.key().length - Long.BYTES;
            }
        }
        return new RangeSize(keys, bytes);
    }

    static boolean has(EngineReader engine, long leaseId, Key key) {
        return engine.get(Bucket.LEASE_KEY, row(leaseId, key)) != null;
    }

    private static Key keyOf(Cursor cursor) {
        byte[] row = cursor.key();
        return Key.of(Arrays.copyOfRange(row, Long.BYTES, row.length));
    }

    /** Detaches the stored keys of every lease that is not {@code known}. */
    void detachUnless(EngineBatch batch, LongPredicate known) {
        try (Cursor cursor = engine.cursor(Bucket.LEASE_KEY, null, null)) {
            while (cursor.next()) {
                byte[] row = cursor.key();
                if (!known.test(ByteBuffer.wrap(row).getLong())) {
                    batch.delete(Bucket.LEASE_KEY, row);
                }
            }
        }
    }

    /** Called once the batch is written or discarded. */
    void forgetChanges() {
        changes.forEach(bounds::widen);
        changes.clear();
    }

    /** Called once the engine's content is replaced. */
    void forgetAll() {
        changes.clear();
        bounds.clear();
    }

    void revoked(long leaseId) {
        bounds.remove(leaseId);
    }

    static byte[] idBytes(long leaseId) {
        return ByteBuffer.allocate(Long.BYTES).putLong(leaseId).array();
    }

    /** The start of the next lease's rows. Rows sort by unsigned ID, so -1 is the last. */
    private static byte @Nullable [] endOf(long leaseId) {
        return leaseId == -1 ? null : idBytes(leaseId + 1);
    }

    private static byte[] row(long leaseId, Key key) {
        byte[] keyBytes = key.bytes();
        byte[] row = new byte[Long.BYTES + keyBytes.length];
        for (int i = 0; i < Long.BYTES; i++) {
            row[i] = (byte) (leaseId >>> (Long.SIZE - Byte.SIZE * (i + 1)));
        }
        System.arraycopy(keyBytes, 0, row, Long.BYTES, keyBytes.length);
        return row;
    }

    private Map<Key, Boolean> changesOf(long leaseId) {
        return changes.computeIfAbsent(leaseId, id -> new HashMap<>());
    }
}
