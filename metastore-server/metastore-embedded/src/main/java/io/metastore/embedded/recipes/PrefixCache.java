package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A local copy of the keys with a prefix, which must be UTF-8. Reads send no request, and are stale during an outage. Each
 * read sees the keys as they were at one revision, so never half of a transaction. Use {@link #entries} to read several keys together.
 *
 * <p>The listener receives a put for each initial key, and then each change after the cache has applied its whole revision. If the cache has
 * missed changes that are compacted, or the cluster was replaced, it lists the keys again and reports only the difference.
 * Deletions then carry the revision of the listing.
 */
public final class PrefixCache extends Recipe {
    private final AsyncMetaStoreClient client;
    private final String prefix;
    private final Consumer<WatchEvent> listener;
    private final ReadWriteLock lock = new ReentrantReadWriteLock();
    /** A listing replaces the map. The lock guards its content. */
    private volatile NavigableMap<String, KeyValue> entries = new TreeMap<>();

    private volatile @Nullable Watch following;

    private PrefixCache(MetaStoreClient client, String prefix, Consumer<WatchEvent> listener) {
        super(client, prefix);
        this.client = client.async();
        this.prefix = prefix;
        this.listener = requireNonNull(listener, "listener");
    }

    /** Starts a cache without a listener. */
    public static PrefixCache start(MetaStoreClient client, String prefix) {
        return start(client, prefix, event -> {});
    }

    /** Starts to load in the background; see {@link #whenReady}. The empty prefix matches all keys. */
    public static PrefixCache start(MetaStoreClient client, String prefix, Consumer<WatchEvent> listener) {
        PrefixCache cache = new PrefixCache(client, prefix, listener);
        cache.launch();
        return cache;
    }

    /** Looks up a whole key, including the prefix. */
    public Optional<KeyValue> get(String key) {
        return read(() -> Optional.ofNullable(entries.get(key)));
    }

    /** Returns a copy of the entries, sorted by key. */
    public List<KeyValue> entries() {
        return read(() -> List.copyOf(entries.values()));
    }

    private <T> T read(Supplier<T> reader) {
        lock.readLock().lock();
        try {
            return reader.get();
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Returns false while the cache loads, is cut off from the cluster, catches up or is closed; see {@link Watch#isCurrent}. */
    public boolean isCurrent() {
        Watch watch = following;
        return watch != null && watch.isCurrent();
    }

    @Override
    void runOnce() {
        NavigableMap<String, KeyValue> listed = new TreeMap<>();
        long revision = scan(client, prefix, entry -> listed.put(entry.key(), entry));
        Map<String, KeyValue> before = entries;
        entries = listed;
        listed.values().stream()
                .filter(entry -> !entry.equals(before.get(entry.key())))
                .sorted(Comparator.comparingLong(KeyValue::modRevision))
                .forEach(entry -> report(new WatchEvent(entry.key(), entry.modRevision(), Optional.of(entry))));
        before.keySet().stream()
                .filter(key -> !listed.containsKey(key))
                .forEach(key -> report(new WatchEvent(key, revision, Optional.empty())));
        // A watch delivers nothing after it has failed, so its events never overlap the next listing.
        try (Watch watch = await(client.watchPrefixRevisions(prefix, revision + 1, this::apply))) {
            following = watch;
            markReady();
            await(watch.whenClosed());
        }
    }

    private void apply(List<WatchEvent> revision) {
        lock.writeLock().lock();
        try {
            for (WatchEvent event : revision) {
                event.current()
                        .ifPresentOrElse(entry -> entries.put(event.key(), entry), () -> entries.remove(event.key()));
            }
        } finally {
            lock.writeLock().unlock();
        }
        revision.forEach(this::report);
    }

    private void report(WatchEvent event) {
        if (!isClosing()) {
            callListener(() -> listener.accept(event));
        }
    }
}
