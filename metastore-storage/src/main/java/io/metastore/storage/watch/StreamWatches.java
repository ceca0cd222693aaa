package io.metastore.storage.watch;

import com.google.protobuf.ByteString;
import io.metastore.api.Reserved;
import io.metastore.api.WatchCancelReason;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.storage.mvcc.KeyRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Handles the requests of one watch stream, and assigns its watch IDs. Confined to the stream's event loop. */
public final class StreamWatches {
    /**
     * An empty key is treated as the smallest key.
     */
    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

    private final EventLoopWatches loop;
    private final StreamSender sender;
    private final WatchSubscriber subscriber;
    private final WatchGuard guard;
    private final WatchHistory history;
    private final WatchConfig config;
    private final Runnable onClose;

    private final Map<Long, Watcher> watchers = new HashMap<>();
    private final ProgressNotifier progress;
    private long nextId;
    private boolean closed;

    StreamWatches(
            EventLoopWatches loop,
            StreamSender sender,
            WatchSubscriber subscriber,
            WatchGuard guard,
            WatchHistory history,
            WatchConfig config,
            Runnable onClose) {
        this.loop = loop;
        this.sender = sender;
        this.subscriber = subscriber;
        this.guard = guard;
        this.history = history;
        this.config = config;
        this.onClose = onClose;
        this.progress = new ProgressNotifier(loop, sender, watchers.values());
    }

    public void create(WatchCreateRequest request) {
        if (closed) {
            return;
        }
        long current = history.currentRevision();
        KeyRange range = KeyRange.fromRequest(
                request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey(), request.getRangeEnd());
        String refusal = refusal(request, range);
        if (refusal != null) {
            sender.queueResponse(WatchReply.refused(refusal, current));
        } else {
            start(request, range, current);
        }
        loop.flush();
    }

    private @Nullable String refusal(WatchCreateRequest request, KeyRange range) {
        if (request.getStartRevision() < 0) {
            return WatchCancelReason.NEGATIVE_START.text();
        }
        String forbidden = guard.refusal(range);
        if (forbidden != null) {
            return forbidden;
        }
        String unfit = admit(request, range);
        if (unfit != null) {
            guard.release(range);
        }
        return unfit;
    }

    private @Nullable String admit(WatchCreateRequest request, KeyRange range) {
        if (range.isEmpty()) {
            return WatchCancelReason.EMPTY_RANGE.text();
        }
        if (request.getWatchId() != 0 && watchers.containsKey(request.getWatchId())) {
            return WatchCancelReason.DUPLICATE_WATCH_ID.text();
        }
        if (!loop.counters().tryAcquireWatchSlot(config.maxWatches())) {
            return WatchSubscriber.TOO_MANY_WATCHES + " on this member: the limit is " + config.maxWatches();
        }
        String noMemory = subscriber.admitWatch(range);
        if (noMemory != null) {
            loop.counters().releaseWatchSlot();
        }
        return noMemory;
    }

    private void start(WatchCreateRequest request, KeyRange range, long current) {
        long id = request.getWatchId() == 0 ? unusedId() : request.getWatchId();
        long startInRequest = request.getStartRevision();
        Watcher watcher = new Watcher(
                sender,
                id,
                filter(request, range),
                startInRequest,
                current,
                request.getProgressNotify(),
                request.getFragment());
        watchers.put(id, watcher);
        sender.queueResponse(WatchReply.created(id, current));
        loop.states().start(watcher);
    }

    private static WatchFilter filter(WatchCreateRequest request, KeyRange range) {
        boolean puts = true;
        boolean deletes = true;
        for (WatchCreateRequest.FilterType filter : request.getFiltersList()) {
            puts &= filter != WatchCreateRequest.FilterType.NOPUT;
            deletes &= filter != WatchCreateRequest.FilterType.NODELETE;
        }
        WatchFilter.Payload single = request.getFiltersValueList().contains(Reserved.OMIT_LARGE_VALUES)
                ? WatchFilter.Payload.SMALL_VALUE
                : WatchFilter.Payload.VALUE;
        return new WatchFilter(range, puts, deletes, request.getPrevKv() ? WatchFilter.Payload.WITH_PREVIOUS : single);
    }

    private long unusedId() {
        while (watchers.containsKey(nextId)) {
            nextId++;
        }
        return nextId++;
    }

    /**
     * Cancels a watch, ignoring unknown IDs. Queued events are still sent before the cancel
     * response.
     */
    public void cancel(long watchId) {
        Watcher watcher = watchers.remove(watchId);
        if (watcher == null) {
            return;
        }
        end(watcher);
        sender.sendLast(watcher, WatchReply.canceled(watchId, history.currentRevision()));
        loop.flush();
    }

    /**
     * After a permission change, cancels the watches that are no longer allowed and sends the
     * reason.
     */
    public void recheck() {
        if (closed) {
            return;
        }
        for (Watcher watcher : List.copyOf(watchers.values())) {
            String reason = guard.lost(watcher.filter().range());
            if (reason != null) {
                long delivered = Math.min(loop.states().queuedThrough(watcher), history.currentRevision());
                watchers.remove(watcher.id());
                end(watcher);
                sender.sendLast(watcher, WatchReply.withdrawn(watcher.id(), reason, Math.max(1, delivered)));
            }
        }
        loop.flush();
    }

    /**
     * Sends a progress response if all of the stream's watches are synced. Otherwise the request is
     * dropped.
     */
    public void requestProgress() {
        if (!watchers.isEmpty()) {
            progress.request(history.currentRevision());
        }
    }

    /**
     * Sends periodic progress notifications to the watches that were idle since the last tick.
     */
    public void progressTick() {
        if (!closed) {
            progress.notifyIdle();
        }
    }

    /** Notifies the synced watches that want progress, idle or not, so that they resume from the current revision. */
    public void finalProgress() {
        progress.notifySynced();
    }

    /**
     * False while so many responses are pending that the next request should not be read.
     */
    public boolean acceptsRequests() {
        return sender.acceptsResponses();
    }

    /** Whether only a new request could cause another response: every watch has ended, and its last response is written. */
    public boolean isExhausted() {
        return sender.isEmpty()
                && watchers.values().stream().allMatch(watcher -> watcher.state() == Watcher.State.COMPACTED);
    }

    /**
     * Releases all resources of the stream. Nothing is written afterwards.
     */
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        watchers.values().forEach(this::end);
        watchers.clear();
        progress.close();
        sender.close();
        onClose.run();
    }

    private void end(Watcher watcher) {
        loop.states().close(watcher);
        subscriber.releaseWatch(watcher.filter().range());
        guard.release(watcher.filter().range());
        loop.counters().releaseWatchSlot();
    }

    /**
     * Sends pending responses. Call it when the transport becomes ready.
     */
    public void drain() {
        sender.drain();
    }

    /**
     * The bytes queued for the client.
     */
    long pendingBytes() {
        return sender.pendingBytes();
    }
}
