package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.watches.ResumingWatch;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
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
    private static final long MIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long MAX_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final AsyncMetaStoreClient client;
    private final String prefix;
    private final BiConsumer<PrefixCache, List<WatchEvent>> listener;
    private final ReadWriteLock lock = new ReentrantReadWriteLock();
    /** A listing replaces the map. The lock guards its content. */
    private volatile NavigableMap<String, KeyValue> entries = new TreeMap<>();

    private volatile @Nullable Watch following;

    private final Object progress = new Object();
    /** Written under {@link #progress}. */
    private volatile long revision;

    private PrefixCache(MetaStoreClient client, String prefix, BiConsumer<PrefixCache, List<WatchEvent>> listener) {
        super(client, prefix);
        this.client = client.async();
        this.prefix = prefix;
        this.listener = listener;
    }

    /** Starts a cache without a listener. */
    public static PrefixCache start(MetaStoreClient client, String prefix) {
        return start(client, prefix, event -> {});
    }

    /** Starts to load in the background; see {@link #whenReady}. The empty prefix matches all keys. */
    public static PrefixCache start(MetaStoreClient client, String prefix, Consumer<WatchEvent> listener) {
        requireNonNull(listener, "listener");
        return launch(
                client, prefix, (cache, events) -> events.forEach(event -> cache.report(() -> listener.accept(event))));
    }

    /**
     * Like {@link #start(MetaStoreClient, String, Consumer)}, with one call for all changes of a revision, and one for the
     * difference after each listing. During a call, {@link #entries} shows the keys after those changes.
     */
    public static PrefixCache startByRevision(
            MetaStoreClient client, String prefix, Consumer<List<WatchEvent>> listener) {
        requireNonNull(listener, "listener");
        return launch(client, prefix, (cache, events) -> cache.report(() -> listener.accept(events)));
    }

    private static PrefixCache launch(
            MetaStoreClient client, String prefix, BiConsumer<PrefixCache, List<WatchEvent>> listener) {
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

    /** Returns a revision up to which the cache has all changes, or 0 while it first loads. */
    public long revision() {
        return revision;
    }

    /**
     * Waits until the cache has all changes up to a revision, such as the one that a put or a commit has returned. A service
     * then reads its own write.
     *
     * @return false if the timeout has passed or the cache is closed
     */
    public boolean awaitRevision(long wanted, Duration timeout) throws InterruptedException {
        long start = System.nanoTime();
        // A revision that has not changed the prefix sends no event, so the cache polls its watch.
        for (long pause = MIN_POLL_NANOS; ; pause = Math.min(2 * pause, MAX_POLL_NANOS)) {
            long left = TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - start);
            if (awaitProgress(wanted, Math.min(pause, left))) {
                return true;
            }
            if (left <= 0 || isClosing() || hasStopped()) {
                return false;
            }
            if (following instanceof ResumingWatch watch) {
                watch.checkProgress(delivered -> advance(Math.max(revision, delivered)));
            }
        }
    }

    private boolean awaitProgress(long wanted, long nanos) throws InterruptedException {
        long deadline = System.nanoTime() + nanos;
        synchronized (progress) {
            for (long left = nanos; revision < wanted && left > 0; left = deadline - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(progress, left);
            }
            return revision >= wanted;
        }
    }

    private void advance(long reached) {
        synchronized (progress) {
            revision = reached;
            progress.notifyAll();
        }
    }

    @Override
    void runOnce() {
        NavigableMap<String, KeyValue> listed = new TreeMap<>();
        long listedAt = scan(client, Query.prefix(prefix), entry -> listed.put(entry.key(), entry));
        Map<String, KeyValue> before = entries;
        entries = listed;
        advance(listedAt);
        Stream<WatchEvent> puts = listed.values().stream()
                .filter(entry -> !entry.equals(before.get(entry.key())))
                .sorted(Comparator.comparingLong(KeyValue::modRevision))
                .map(entry -> new WatchEvent(entry.key(), entry.modRevision(), Optional.of(entry)));
        Stream<WatchEvent> deletions = before.keySet().stream()
                .filter(key -> !listed.containsKey(key))
                .map(key -> new WatchEvent(key, listedAt, Optional.empty()));
        List<WatchEvent> difference = Stream.concat(puts, deletions).toList();
        if (!difference.isEmpty()) {
            listener.accept(this, difference);
        }
        // A watch delivers nothing after it has failed, so its events never overlap the next listing.
        try (Watch watch = await(client.watchPrefixRevisions(prefix, listedAt + 1, this::apply))) {
            following = watch;
            markReady();
            await(watch.whenClosed());
        }
    }

    private void apply(List<WatchEvent> events) {
        lock.writeLock().lock();
        try {
            for (WatchEvent event : events) {
                event.current()
                        .ifPresentOrElse(entry -> entries.put(event.key(), entry), () -> entries.remove(event.key()));
            }
        } finally {
            lock.writeLock().unlock();
        }
        if (!events.isEmpty()) {
            advance(events.getFirst().revision());
            listener.accept(this, events);
        }
    }

    private void report(Runnable call) {
        if (!isClosing()) {
            callListener(call);
        }
    }
}
