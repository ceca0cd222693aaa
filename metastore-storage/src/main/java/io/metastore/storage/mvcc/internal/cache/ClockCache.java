package io.metastore.storage.mvcc.internal.cache;

import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A map bounded in bytes, with CLOCK eviction and lock-free lookups. It starts empty and grows on demand. Thread-safe.
 *
 * <p>A full cache accepts an offer only in place of entries that were not used since the same key was last declined. A
 * repeated scan larger than the cache therefore keeps hitting a stable part of it, and a new working set moves in on its
 * second pass. Concurrent scans look like such a pass, so replacement is also limited in bytes per second: the collector
 * copies every new entry, and only a full collection frees the old one.
 */
public final class ClockCache<K, V> {

    private static final int ENTRY_BYTES = 160;
    private static final int BYTES_PER_DECLINED_SLOT = 1 << 10;
    private static final int MAX_DECLINED_SLOTS = 1 << 20;
    private static final long REPLACED_BYTES_PER_SECOND = 4 << 20;
    private static final long REPLACED_BURST_BYTES = 16 << 20;

    private static final class Node<K, V> {
        final K key;
        volatile V value;
        long bytes;
        // Racy on purpose: a lost update only changes which entry is evicted.
        boolean referenced;
        int lastUsed;

        Node(K key, V value) {
            this.key = key;
            this.value = value;
        }
    }

    private final long maxBytes;
    private final LongSupplier nanoTime;
    private final Map<K, Node<K, V>> nodes = new ConcurrentHashMap<>();
    // Guarded by this.
    private final SequencedSet<Node<K, V>> clock = new LinkedHashSet<>();
    private long bytes;
    private double replaceableBytes = REPLACED_BURST_BYTES;
    private long refilledNanos;
    /** Logical time: counts offers to the full cache, and may wrap. Lookups read it without the lock. */
    private int now;
    /** Recently declined keys: the hash in the high half, the time in the low half. Allocated on first use. */
    private long[] declined = {};

    public ClockCache(long maxBytes) {
        this(maxBytes, System::nanoTime);
    }

    ClockCache(long maxBytes, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.refilledNanos = nanoTime.getAsLong();
        this.maxBytes = maxBytes;
    }

    public @Nullable V get(K key) {
        Node<K, V> node = nodes.get(key);
        if (node == null) {
            return null;
        }
        node.referenced = true;
        node.lastUsed = now;
        return node.value;
    }

    /** Like {@link #put}, but a full cache may decline. */
    public synchronized void offer(K key, V value, long valueBytes) {
        if (bytes + ENTRY_BYTES + valueBytes <= maxBytes || evictFor(key, ENTRY_BYTES + valueBytes)) {
            put(key, value, valueBytes);
        }
    }

    /** Adds or replaces an entry, unless it is larger than the whole cache. */
    public synchronized void put(K key, V value, long valueBytes) {
        long weight = ENTRY_BYTES + valueBytes;
        if (weight > maxBytes) {
            return;
        }
        while (bytes + weight > maxBytes) {
            advanceClock();
        }
        Node<K, V> node = nodes.get(key);
        if (node == null) {
            node = new Node<>(key, value);
            nodes.put(key, node);
            clock.add(node);
        }
        node.value = value;
        node.lastUsed = now;
        bytes += weight - node.bytes;
        node.bytes = weight;
    }

    public synchronized void remove(K key) {
        Node<K, V> node = nodes.remove(key);
        if (node != null) {
            clock.remove(node);
            bytes -= node.bytes;
        }
    }

    public long maxBytes() {
        return maxBytes;
    }

    public synchronized long bytes() {
        return bytes;
    }

    private boolean evictFor(K key, long weight) {
        if (weight > maxBytes) {
            return false;
        }
        if (declined.length == 0) {
            declined = new long[(int) Math.min(MAX_DECLINED_SLOTS, 1 + maxBytes / BYTES_PER_DECLINED_SLOT)];
        }
        int hash = key.hashCode();
        int slot = Math.floorMod(hash, declined.length);
        long previous = declined[slot];
        boolean seenBefore = (int) (previous >>> Integer.SIZE) == hash;
        now++;
        // Keys that share a slot replace each other only half the time, or neither would ever be seen twice.
        if (seenBefore || previous == 0 || Integer.bitCount(now) % 2 == 0) {
            declined[slot] = ((long) hash << Integer.SIZE) | Integer.toUnsignedLong(now);
        }
        if (!seenBefore || !mayReplace()) {
            return false;
        }
        while (bytes + weight > maxBytes) {
            Node<K, V> victim = clock.removeFirst();
            if (victim.lastUsed - (int) previous >= 0) {
                clock.add(victim);
                return false;
            }
            nodes.remove(victim.key);
            bytes -= victim.bytes;
            replaceableBytes -= victim.bytes;
        }
        declined[slot] = 0;
        return true;
    }

    private boolean mayReplace() {
        long nanos = nanoTime.getAsLong();
        double earned = (nanos - refilledNanos) / 1e9 * REPLACED_BYTES_PER_SECOND;
        replaceableBytes = Math.min((double) REPLACED_BURST_BYTES, replaceableBytes + earned);
        refilledNanos = nanos;
        return replaceableBytes > 0;
    }

    private void advanceClock() {
        Node<K, V> node = clock.removeFirst();
        if (node.referenced) {
            node.referenced = false;
            clock.add(node);
        } else {
            nodes.remove(node.key);
            bytes -= node.bytes;
        }
    }
}
