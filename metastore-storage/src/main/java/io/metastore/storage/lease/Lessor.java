package io.metastore.storage.lease;

import com.google.common.collect.Sets;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeSize;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicated leases and their attached keys. It does not track time.
 * <p>The apply thread sees its own changes immediately. Readers and listeners see them once the
 * batch is written to the engine. Leases are loaded at start-up, but their keys are not.
 */
public final class Lessor {
    private final KvEngine engine;
    private final @Nullable MvccStore store;
    private final List<LeaseListener> listeners = new CopyOnWriteArrayList<>();

    // Written by the apply thread at publication, read by all.
    private final Map<Long, Lease> leases = new ConcurrentHashMap<>();

    // The open batch's changes, with an empty value for a revoked lease. Confined to the apply thread.
    private final Map<Long, Optional<Lease>> changes = new HashMap<>();
    private final List<Consumer<LeaseListener>> notifications = new ArrayList<>();
    private final LeaseKeys keys;

    public Lessor(KvEngine engine) {
        this(engine, null);
    }

    /** Creates a lessor that adds its changes to the store's write batches. A large batch may be written in chunks. */
    public static Lessor of(KvEngine engine, MvccStore store) {
        Lessor lessor = new Lessor(engine, store);
        store.writer().onStaged(lessor.keys::forgetChanges);
        return lessor;
    }

    private Lessor(KvEngine engine, @Nullable MvccStore store) {
        this.store = store;
        this.engine = engine;
        this.keys = new LeaseKeys(engine);
        load();
    }

    // Any thread

    public Optional<Lease> find(long id) {
        return Optional.ofNullable(leases.get(id));
    }

    /**
     * Returns all leases, unordered.
     */
    public Collection<Lease> all() {
        return List.copyOf(leases.values());
    }

    public int size() {
        return leases.size();
    }

    /** The keys attached to the lease, in key order, read from the engine a page at a time. Later keys may come from a later batch. */
    public Iterable<Key> scanKeys(long id) {
        return () -> new AttachedKeys(after -> read(rows -> LeaseKeys.page(rows, id, after)), Map.of());
    }

    /** Like {@link #endsNow} for {@link #scanKeys}; null if finding them would take a scan. */
    public @Nullable List<Key> endsOf(long id, Predicate<List<Key>> closeEnough) {
        Optional<List<Key>> ends = read(
                rows -> rows instanceof KvEngine ? Optional.of(keys.storedEnds(id, closeEnough)) : Optional.empty());
        return ends.orElse(null);
    }

    /**
     * Returns a page of {@link #scanKeys}.
     * @param after the exclusive lower bound; null for none
     * @param mostKeys the maximum number of keys
     * @param enoughBytes the page ends once its keys reach this total size
     */
    public List<Key> pageOf(long id, @Nullable Key after, int mostKeys, long enoughBytes) {
        return read(rows -> LeaseKeys.page(rows, id, after, mostKeys, enoughBytes));
    }

    /**
     * The count and total size of {@link #scanKeys}, without loading the keys, which may not fit in
     * memory.
     * @param mostKeys counting stops at this number
     */
    public RangeSize sizeOf(long id, long mostKeys) {
        return read(rows -> LeaseKeys.size(rows, id, mostKeys));
    }

    /** Whether {@link #scanKeys} has the key. */
    public boolean isAttached(long id, Key key) {
        return read(rows -> LeaseKeys.has(rows, id, key));
    }

    /**
     * Adds a listener, which first receives {@code reset} with the current leases. Call it before
     * the first command or on the apply thread.
     */
    public void addListener(LeaseListener listener) {
        listeners.add(listener);
        listener.reset(all());
    }

    // Apply thread

    /** Whether the lease exists, the open batch included. */
    public boolean existsNow(long id) {
        return findNow(id).isPresent();
    }

    /** Apply thread: like {@link #scanKeys}, including the open batch. The caller may detach the keys that it has received. */
    public Iterable<Key> scanKeysNow(long id) {
        return () -> keys.attached(id);
    }

    /**
     * The first and last attached key, which may be the same; empty if there are none.
     *
     * @param closeEnough may accept two keys that only enclose the attached ones, which saves reading the engine
     */
    public List<Key> endsNow(long id, Predicate<List<Key>> closeEnough) {
        return keys.ends(id, closeEnough);
    }

    public void grant(EngineBatch batch, Lease lease) {
        put(batch, lease);
        notifications.add(listener -> listener.granted(lease));
    }

    /**
     * Records the remaining TTL. An unknown lease is ignored.
     */
    public void checkpoint(EngineBatch batch, long id, long remainingSeconds) {
        findNow(id).ifPresent(lease -> {
            Lease checkpointed = lease.withRemaining(remainingSeconds);
            put(batch, checkpointed);
            notifications.add(listener -> listener.checkpointed(checkpointed));
        });
    }

    /** Gives every lease its full TTL again. */
    public void clearCheckpoints(EngineBatch batch) {
        List<Long> checkpointed = Sets.union(leases.keySet(), changes.keySet()).stream()
                .filter(id -> findNow(id)
                        .filter(lease -> lease.remainingSeconds() > 0)
                        .isPresent())
                .toList();
        checkpointed.forEach(id -> checkpoint(batch, id, 0));
    }

    /**
     * Removes a lease whose keys are already deleted and thus detached.
     */
    public void revoke(EngineBatch batch, long id) {
        assert !keys.attached(id).hasNext() : "lease " + id + " still has keys";
        batch.delete(Bucket.LEASE, LeaseKeys.idBytes(id));
        changes.put(id, Optional.empty());
        keys.revoked(id);
        notifications.add(listener -> listener.revoked(id));
    }

    public void attach(EngineBatch batch, long id, Key key) {
        keys.attach(batch, id, key);
    }

    public void detach(EngineBatch batch, long id, Key key) {
        keys.detach(batch, id, key);
    }

    /**
     * Removes attachments to nonexistent leases, which an etcd database can contain.
     */
    public void detachFromUnknown(EngineBatch batch) {
        keys.detachUnless(batch, this::existsNow);
    }

    /**
     * Makes the batch's changes visible and notifies listeners. Call it after the engine write.
     */
    public void publish() {
        keys.forgetChanges();
        if (notifications.isEmpty()) {
            return;
        }
        changes.forEach((id, lease) -> {
            if (lease.isPresent()) {
                leases.put(id, lease.get());
            } else {
                leases.remove(id);
            }
        });
        changes.clear();
        for (LeaseListener listener : listeners) {
            notifications.forEach(notification -> notification.accept(listener));
        }
        notifications.clear();
    }

    /**
     * Reloads all leases from the engine.
     */
    public void reload() {
        keys.forgetAll();
        changes.clear();
        notifications.clear();
        leases.clear();
        load();
        Collection<Lease> now = all();
        listeners.forEach(listener -> listener.reset(now));
    }

    private <T> T read(Function<EngineReader, T> read) {
        return store == null ? read.apply(engine) : store.readRows(read);
    }

    private Optional<Lease> findNow(long id) {
        return changes.isEmpty() ? find(id) : changes.getOrDefault(id, find(id));
    }

    private void put(EngineBatch batch, Lease lease) {
        batch.put(Bucket.LEASE, LeaseKeys.idBytes(lease.id()), lease.encode());
        changes.put(lease.id(), Optional.of(lease));
    }

    private void load() {
        try (Cursor cursor = engine.cursor(Bucket.LEASE, null, null)) {
            while (cursor.next()) {
                Lease lease = Lease.decode(cursor.value());
                leases.put(lease.id(), lease);
            }
        }
    }
}
