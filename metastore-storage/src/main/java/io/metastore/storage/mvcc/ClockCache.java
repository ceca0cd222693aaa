package io.metastore.storage.mvcc;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A map bounded in bytes, with CLOCK eviction and lock-free lookups. It starts empty and grows on demand. Thread-safe.
 */
final class ClockCache<K, V> {
    /**
     * A full cache admits one in this many offers. A scan larger than the cache then keeps hitting a stable part of it
     * instead of evicting every entry before its next use.
     */
    static final int ADMISSION_INTERVAL = 16;

    private static final int ENTRY_BYTES = 128;

    private static final class Node<K, V> {
        final K key;
        volatile V value;
        long bytes;
        // Racy on purpose: a lost update only changes which entry is evicted.
        boolean referenced;

        Node(K key, V value) {
            this.key = key;
            this.value = value;
        }
    }

    private final long maxBytes;
    private final Map<K, Node<K, V>> nodes = new ConcurrentHashMap<>();
    // Guarded by this.
    private final Deque<Node<K, V>> clock = new ArrayDeque<>();
    private long bytes;
    private int offers;

    ClockCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    @Nullable
    V get(K key) {
        Node<K, V> node = nodes.get(key);
        if (node == null) {
            return null;
        }
        node.referenced = true;
        return node.value;
    }

    /** Like {@link #put}, but a full cache usually declines. */
    synchronized void offer(K key, V value, long valueBytes) {
        if (bytes + ENTRY_BYTES + valueBytes <= maxBytes || ++offers % ADMISSION_INTERVAL == 0) {
            put(key, value, valueBytes);
        }
    }

    /** Adds or replaces an entry, unless it is larger than the whole cache. */
    synchronized void put(K key, V value, long valueBytes) {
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
        bytes += weight - node.bytes;
        node.bytes = weight;
    }

    synchronized long bytes() {
        return bytes;
    }

    private void advanceClock() {
        Node<K, V> node = clock.remove();
        if (node.referenced) {
            node.referenced = false;
            clock.add(node);
        } else {
            nodes.remove(node.key);
            bytes -= node.bytes;
        }
    }
}
