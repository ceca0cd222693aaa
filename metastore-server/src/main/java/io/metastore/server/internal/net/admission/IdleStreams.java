package io.metastore.server.internal.net.admission;

import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Orders the streams of one connection that have no unanswered request. Confined to the connection's event loop. */
final class IdleStreams {
    private final IntObjectMap<Integer> unanswered = new IntObjectHashMap<>(0);

    /** The longest idle stream comes first. */
    private final Set<Integer> idle = new LinkedHashSet<>();

    void opened(int streamId) {
        unanswered.put(streamId, Integer.valueOf(0));
        idle.add(streamId);
    }

    /** Ignores a stream that is not open, as the other methods do. */
    void requested(int streamId) {
        add(streamId, 1);
    }

    void answered(int streamId) {
        add(streamId, -1);
    }

    private void add(int streamId, int requests) {
        Integer before = unanswered.get(streamId);
        if (before == null) {
            return;
        }
        unanswered.put(streamId, Integer.valueOf(before + requests));
        if (before + requests == 0) {
            idle.add(streamId);
        } else if (before == 0) {
            idle.remove(streamId);
        }
    }

    void closed(int streamId) {
        unanswered.remove(streamId);
        idle.remove(streamId);
    }

    /** Returns null if every stream is busy. */
    @Nullable
    Integer removeLongestIdle() {
        if (idle.isEmpty()) {
            return null;
        }
        int streamId = idle.iterator().next();
        closed(streamId);
        return streamId;
    }
}
