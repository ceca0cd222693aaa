package io.metastore.embedded.internal.watches;

import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.internal.remote.Invoker;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Spreads the watches of one login over as few streams as possible. nginx counts all requests of a stream against its limit of
 * 1 MiB, so each group must be small enough to register again on a new stream. Thread-safe.
 */
public final class WatchGroups {
    /** A watch can take two creations and a cancellation to resume. */
    private static final long MAX_GROUP_BYTES = 448 << 10;
    /** The framing, ID, revision and options of a creation, and its share of the cancellation. */
    private static final long REQUEST_BYTES = 40;

    private final ClientRuntime runtime;
    private final Invoker invoker;
    private final Map<WatchMultiplexer, Long> groupBytes = new LinkedHashMap<>();

    public WatchGroups(ClientRuntime runtime, Invoker invoker) {
        this.runtime = runtime;
        this.invoker = invoker;
    }

    /** Reserves a place for a watch until its lifetime completes. */
    synchronized WatchMultiplexer assign(Keys keys, CompletableFuture<?> lifetime) {
        long bytes = REQUEST_BYTES + keys.start().size() + keys.end().size();
        WatchMultiplexer group = groupWithRoomFor(bytes);
        groupBytes.merge(group, bytes, Long::sum);
        lifetime.whenComplete((done, failure) -> release(group, bytes));
        return group;
    }

    private WatchMultiplexer groupWithRoomFor(long bytes) {
        for (Map.Entry<WatchMultiplexer, Long> group : groupBytes.entrySet()) {
            if (group.getValue() == 0 || group.getValue() + bytes <= MAX_GROUP_BYTES) {
                return group.getKey();
            }
        }
        return new WatchMultiplexer(runtime, invoker);
    }

    /** Keeps the last group, so that the next watch can reuse its stream. */
    private synchronized void release(WatchMultiplexer group, long bytes) {
        groupBytes.computeIfPresent(
                group, (same, used) -> used == bytes && groupBytes.size() > 1 ? null : used - bytes);
    }
}
