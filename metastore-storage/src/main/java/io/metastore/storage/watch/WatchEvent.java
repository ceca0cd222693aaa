package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import org.jspecify.annotations.Nullable;

/**
 * A change as a watch event. It caches two encodings for all watchers: with and without the
 * previous value. An encoding with a large previous value is kept only while a recipient needs it.
 * <p>Thread-safe. Racing threads may both encode, with identical results.
 */
final class WatchEvent {
    /**
     * The approximate size of a change, excluding key and value.
     */
    private static final int OVERHEAD_BYTES = 96;
    /**
     * With a larger previous value only pending recipients retain the encoding, because events are
     * kept long after delivery.
     */
    private static final int MAX_KEPT_PREVIOUS_BYTES = 16 << 10;

    private final Change change;
    private volatile byte @Nullable [] plain;
    private volatile byte @Nullable [] withPrevious;
    // Used instead if the previous value is large.
    private volatile @Nullable Reference<byte[]> withLongPrevious;

    WatchEvent(Change change) {
        this.change = change;
    }

    Change change() {
        return change;
    }

    long revision() {
        return change.revision().main();
    }

    /** Rough size in memory while not encoded. */
    int weight() {
        return change.keyValue().length + OVERHEAD_BYTES;
    }

    /** The field {@code events} of a watch response, tag and length included. */
    byte[] encoded(WatchFilter.Payload payload, WatchHistory history) {
        return switch (payload) {
            case VALUE -> encodedPlain();
            case WITH_PREVIOUS -> encodedWithPrevious(history);
            case SMALL_VALUE -> EventCodec.encodeWithoutLargeValue(change);
        };
    }

    private byte[] encodedPlain() {
        byte[] bytes = plain;
        if (bytes == null) {
            bytes = EventCodec.encode(change, null);
            plain = bytes;
        }
        return bytes;
    }

    private byte[] encodedWithPrevious(WatchHistory history) {
        if (revision() <= history.compactedRevision()) {
            return encodedPlain(); // an encoding cached before the compaction is stale
        }
        Reference<byte[]> waiting = withLongPrevious;
        byte[] bytes = waiting == null ? withPrevious : waiting.get();
        if (bytes == null) {
            byte[] previous = history.keyValueBefore(change);
            bytes = previous == null ? encodedPlain() : EventCodec.encode(change, previous);
            if (previous == null || previous.length <= MAX_KEPT_PREVIOUS_BYTES) {
                withPrevious = bytes;
            } else {
                withLongPrevious = new WeakReference<>(bytes);
            }
        }
        return bytes;
    }
}
