package io.metastore.embedded.internal.transactions;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import java.util.List;

/**
 * The latest backoff of each contended key, which shrinks by the time that passes. If each transaction started with the shortest
 * pause, a client that has just lost a hot key would return at once, and displace the winner in turn. Thread-safe.
 */
final class Backoffs {
    private static final int MAX_KEYS = 1024;

    /** When each backoff has shrunk to nothing, by {@link System#nanoTime}. */
    private final Cache<ByteString, Long> ends =
            CacheBuilder.newBuilder().maximumSize(MAX_KEYS).build();

    void remember(List<ByteString> keys, long backoffNanos, long now) {
        keys.forEach(key -> ends.put(key, now + backoffNanos));
    }

    /** The longest backoff of these keys, or 0. */
    long remainingNanos(List<ByteString> keys, long now) {
        return ends.getAllPresent(keys).values().stream()
                .mapToLong(end -> end - now)
                .reduce(0, Math::max);
    }
}
