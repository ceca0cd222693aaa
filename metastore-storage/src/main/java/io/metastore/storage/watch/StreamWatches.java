package io.metastore.storage.watch;

import com.google.protobuf.ByteString;
import io.metastore.api.WatchCancelReason;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.Revision;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The watches of one stream: their IDs, request handling and pending responses. <p>Confined to the stream's event loop
 * ({@link Lane}). Control responses and events are sent in order through one {@link Outbox}.
 */
public final class StreamWatches {
    /**
     * An empty key is treated as the smallest key.
     */
    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

    /** A placeholder in the outbox for the next {@link Transfer}. Never sent. */
    private static final WatchReply TRANSFER = WatchReply.progress(WatchReply.NO_WATCH_ID, 0);

    private final WatchHub hub;
    private final Lane lane;
    private final WatchSubscriber subscriber;
    private final WatchGuard guard;
    private final WatchHistory history;
    private final WatchConfig config;

    private final Map<Long, Watcher> watchers = new HashMap<>();
    private final Outbox outbox;
    private List<Watcher> waiting = new ArrayList<>();
    // Watchers due for a progress notification, which is sent as the client reads.
    private final Queue<Watcher> progressCandidates = new ArrayDeque<>();
    private final Queue<Transfer> queuedTransfers = new ArrayDeque<>(0);
    private @Nullable Transfer transfer;
    private long nextId;
    private int unsynced;
    private int progressRequests;
    private long progressRevision;
    private boolean isTouched;
    private boolean closed;

    StreamWatches(
            WatchHub hub,
            Lane lane,
            WatchSubscriber subscriber,
            WatchGuard guard,
            WatchHistory history,
            WatchConfig config,
            HeldBytes held) {
        this.hub = hub;
        this.lane = lane;
        this.subscriber = subscriber;
        this.guard = guard;
        this.history = history;
        this.config = config;
        this.outbox = new Outbox(config, held);
    }

    // ---- client requests

    public void create(WatchCreateRequest request) {
        if (closed) {
            return;
        }
        long current = history.currentRevision();
        KeyRange range = KeyRange.fromRequest(
                request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey(), request.getRangeEnd());
        String refusal = refusal(request, range);
        if (refusal != null) {
            queueResponse(WatchReply.refused(refusal, current));
        } else {
            start(request, range, current);
        }
        lane.flush();
    }

    private @Nullable String refusal(WatchCreateRequest request, KeyRange range) {
        if (request.getStartRevision() < 0) {
            return WatchCancelReason.NEGATIVE_START.text();
        }
        String forbidden = guard.refusal(range);
        if (forbidden != null) {
            return forbidden;
        }
        if (range.isEmpty()) {
            return WatchCancelReason.EMPTY_RANGE.text();
        }
        if (request.getWatchId() != 0 && watchers.containsKey(request.getWatchId())) {
            return WatchCancelReason.DUPLICATE_WATCH_ID.text();
        }
        if (!hub.tryAcquireWatchSlot()) {
            return "too many watches on this member: the limit is " + config.maxWatches();
        }
        String noMemory = subscriber.admitWatch(range);
        if (noMemory != null) {
            hub.releaseWatchSlot();
        }
        return noMemory;
    }

    private void start(WatchCreateRequest request, KeyRange range, long current) {
        long id = request.getWatchId() == 0 ? unusedId() : request.getWatchId();
        long startInRequest = request.getStartRevision();
        Watcher watcher = new Watcher(
                this,
                id,
                interest(request, range),
                startInRequest,
                current,
                request.getProgressNotify(),
                request.getFragment());
        watchers.put(id, watcher);
        countUnsynced(1);
        queueResponse(WatchReply.created(id, current));
        long compacted = history.compactedRevision();
        if (watcher.next() < compacted) {
            compacted(watcher, compacted);
        } else {
            lane.settle(watcher);
        }
    }

    private static Interest interest(WatchCreateRequest request, KeyRange range) {
        boolean puts = true;
        boolean deletes = true;
        for (WatchCreateRequest.FilterType filter : request.getFiltersList()) {
            puts &= filter != WatchCreateRequest.FilterType.NOPUT;
            deletes &= filter != WatchCreateRequest.FilterType.NODELETE;
        }
        return new Interest(range, puts, deletes, request.getPrevKv());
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
        sendLast(watcher, WatchReply.canceled(watchId, history.currentRevision()));
        lane.flush();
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
            String reason = guard.lost(watcher.interest().range());
            if (reason != null) {
                watchers.remove(watcher.id());
                end(watcher);
                sendLast(watcher, WatchReply.withdrawn(watcher.id(), reason, history.currentRevision()));
            }
        }
        lane.flush();
    }

    /**
     * Sends a progress response if all of the stream's watches are synced. Otherwise the request is
     * dropped.
     */
    public void requestProgress() {
        if (closed || watchers.isEmpty()) {
            return;
        }
        progressRequests++;
        progressRevision = history.currentRevision();
        if (progressRequests == 1) {
            lane.awaitProgress(this);
        }
        lane.takeInbox();
    }

    /**
     * Returns false until the lane has caught up. A batch may be visible to readers before it
     * reaches the lane, and the progress revision must not be older than one that the client has
     * read.
     */
    boolean answerProgressIfProven() {
        if (lane.revision() < progressRevision && !closed) {
            return false;
        }
        boolean proven = !closed && !watchers.isEmpty() && unsynced == 0;
        boolean behind = false;
        for (Watcher watcher : watchers.values()) {
            proven &= lane.revision() >= watcher.requestedStart();
            behind |= lane.revision() < watcher.next() - 1;
        }
        if (proven && behind) {
            return false; // catch-up took a watcher past the lane's revision
        }
        for (; progressRequests > 0; progressRequests--) {
            if (proven) {
                queueResponse(WatchReply.progress(WatchReply.NO_WATCH_ID, lane.revision()));
            }
        }
        return true;
    }

    /**
     * Sends periodic progress notifications to the watches that were idle since the last tick.
     */
    public void progressTick() {
        if (closed) {
            return;
        }
        lane.takeInbox();
        if (progressCandidates.isEmpty()) { // otherwise the previous tick's notifications are still pending
            for (Watcher watcher : watchers.values()) {
                if (watcher.wantsProgress() && !watcher.getAndClearNotified() && watcher.pendingBytes() == 0) {
                    progressCandidates.add(watcher);
                }
            }
        }
        queueProgressNotifications();
        lane.flush();
    }

    /** Notifies the synced watches that want progress, idle or not, so that they resume from the current revision. */
    public void finalProgress() {
        lane.takeInbox();
        progressCandidates.clear();
        watchers.values().stream().filter(Watcher::wantsProgress).forEach(progressCandidates::add);
        queueProgressNotifications();
        lane.flush();
    }

    /**
     * Queues as many progress notifications as fit. The rest follow once those are written.
     */
    private void queueProgressNotifications() {
        while (!progressCandidates.isEmpty() && outbox.acceptsResponses()) {
            Watcher watcher = progressCandidates.remove();
            // Since the tick, catch-up may have taken the watcher past the lane's revision.
            long current = Math.max(lane.revision(), watcher.next() - 1);
            if (watcher.isSynced() && current >= watcher.requestedStart()) {
                queueResponse(WatchReply.progress(watcher.id(), current));
            }
        }
    }

    /**
     * False while so many responses are pending that the next request should not be read.
     */
    public boolean acceptsRequests() {
        return outbox.acceptsResponses();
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
        waiting.clear();
        progressCandidates.clear();
        queuedTransfers.clear();
        hub.eventsTaken(outbox.clear());
        hub.closed(lane);
    }

    /** A watch's final response directly follows its fragments, so that the client discards them. */
    private void sendLast(Watcher watcher, WatchReply reply) {
        if (transfer != null && transfer.watcher() == watcher && transfer.cancelWith(reply)) {
            touch();
        } else {
            queueResponse(reply);
        }
    }

    private void end(Watcher watcher) {
        lane.leave(watcher);
        watcher.moveTo(Watcher.State.CLOSED);
        subscriber.releaseWatch(watcher.interest().range());
        hub.releaseWatchSlot();
    }

    // ---- called by the lane

    void compacted(Watcher watcher, long compactRevision) {
        watcher.moveTo(Watcher.State.COMPACTED);
        queueResponse(WatchReply.compacted(watcher.id(), compactRevision));
    }

    boolean offer(Watcher watcher, EventBlock block, long headerRevision) {
        if (outbox.wouldOverdraw(block)
                && !(transfer == null && subscriber.isReady() && subscriber.reserve(block.bytes()))) {
            // The events are reread from history once the stream can send again.
            return false;
        }
        if (!outbox.offer(WatchReply.events(watcher, block, headerRevision), watcher, block)) {
            return false;
        }
        watcher.markNotified();
        touch();
        return true;
    }

    /** Queues the watcher's events in {@code [start, end)}, which lie in one large revision. */
    void queueTransfer(Watcher watcher, Revision start, Revision end, long bytes) {
        queuedTransfers.add(new Transfer(hub, lane, subscriber, watcher, start, end, bytes));
        queueResponse(TRANSFER);
    }

    boolean hasCapacityFor(Watcher watcher) {
        return outbox.hasCapacityFor(watcher);
    }

    void waitForCapacity(Watcher watcher) {

        watcher.moveTo(Watcher.State.WAITING);
        waiting.add(watcher);
        touch();
    }

    void stateChanged(Watcher.State from, Watcher.State to) {
        countUnsynced(unsynced(to) - unsynced(from));
    }

    /**
     * A watcher cancelled by compaction counts as unsynced, because its client missed events.
     */
    private static int unsynced(Watcher.State state) {
        return switch (state) {
            case READING, WAITING, COMPACTED -> 1;
            case SYNCED, CLOSED -> 0;
        };
    }

    private void countUnsynced(int change) {
        unsynced += change;
        hub.countUnsynced(change);
    }

    private void queueResponse(WatchReply reply) {
        outbox.queueResponse(reply);
        touch();
    }

    void touch() {
        if (!isTouched) {
            isTouched = true;
            lane.touched(this);
        }
    }

    void drainTouched() {
        isTouched = false;
        writeWhileReady();
    }

    // ---- sending

    /**
     * Sends pending responses. Call it when the transport becomes ready.
     */
    public void drain() {
        if (!closed) {
            writeWhileReady();
            if (transfer == null && outbox.isEmpty() && !waiting.isEmpty() && subscriber.isReady()) {
                resumeWaitingWatchers();
            }
            lane.flush();
        }
    }

    private void writeWhileReady() {
        if (closed) {
            return;
        }
        boolean written = false;
        long events = 0;
        try {
            while (subscriber.isReady()) {
                if (transfer != null) {
                    if (!transfer.advance()) {
                        break;
                    }
                    transfer = null;
                    subscriber.unreserve();
                    written = true;
                    continue;
                }
                WatchReply reply = subscriber.reserve(outbox.nextEventBytes()) ? outbox.poll() : null;
                if (reply == TRANSFER) {
                    transfer = queuedTransfers.remove();
                    continue;
                }
                if (reply == null) {
                    break;
                }
                events += reply.events();
                subscriber.write(reply);
                lane.written(reply);
                written = true;
            }
            if (written) {
                subscriber.flush();
            }
        } finally {
            hub.eventsTaken(events);
        }
        if (written && !waiting.isEmpty() && outbox.isHalfEmpty()) {
            resumeWaitingWatchers();
        }
        if (outbox.isEmpty()) {
            queueProgressNotifications();
        }
    }

    /**
     * Call only after a write or a drain. Otherwise a watcher whose next revision does not fit would reread it
     * repeatedly.
     */
    private void resumeWaitingWatchers() {
        List<Watcher> all = waiting;
        waiting = new ArrayList<>();
        for (Watcher watcher : all) {
            if (watcher.state() == Watcher.State.WAITING) {
                lane.settle(watcher);
            }
        }
    }

    /**
     * The bytes queued for the client.
     */
    long pendingBytes() {
        return outbox.bytes();
    }

    int size() {
        return watchers.size();
    }
}
