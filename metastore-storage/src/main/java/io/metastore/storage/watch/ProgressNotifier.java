package io.metastore.storage.watch;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Queue;

/** Sends one stream's progress responses, both requested and periodic. Confined to the stream's event loop. */
final class ProgressNotifier {
    private final EventLoopWatches loop;
    private final StreamSender sender;
    private final Collection<Watcher> watchers;

    // Watchers due for a progress notification, which is sent as the client reads.
    private final Queue<Watcher> due = new ArrayDeque<>();
    private int requests;
    private long requiredRevision;

    /** @param watchers a live view of the stream's watchers */
    ProgressNotifier(EventLoopWatches loop, StreamSender sender, Collection<Watcher> watchers) {
        this.loop = loop;
        this.sender = sender;
        this.watchers = watchers;
    }

    void request(long storeRevision) {
        requests++;
        requiredRevision = storeRevision;
        if (requests == 1) {
            loop.awaitProgress(this::tryRespond);
        }
        loop.takeInbox();
    }

    /**
     * Returns false until the event loop has caught up. A batch may be visible to readers before it
     * reaches the event loop, and the progress revision must not be older than one that the client has
     * read.
     */
    private boolean tryRespond() {
        long revision = loop.states().revision();
        if (revision < requiredRevision) {
            return false;
        }
        boolean proven = !watchers.isEmpty();
        boolean behind = false;
        for (Watcher watcher : watchers) {
            proven &= watcher.isSynced() && revision >= watcher.requestedStart();
            behind |= revision < watcher.next() - 1;
        }
        if (proven && behind) {
            return false; // catch-up took a watcher past the event loop's revision
        }
        for (; requests > 0; requests--) {
            if (proven) {
                sender.queueResponse(WatchReply.progress(WatchReply.NO_WATCH_ID, revision));
            }
        }
        return true;
    }

    void notifyIdle() {
        loop.takeInbox();
        if (due.isEmpty()) { // otherwise the previous tick's notifications are still pending
            for (Watcher watcher : watchers) {
                if (watcher.wantsProgress() && !watcher.getAndClearNotified() && watcher.pendingBytes() == 0) {
                    due.add(watcher);
                }
            }
        }
        queueDue();
        loop.flush();
    }

    void notifySynced() {
        loop.takeInbox();
        due.clear();
        watchers.stream().filter(Watcher::wantsProgress).forEach(due::add);
        queueDue();
        loop.flush();
    }

    /**
     * Queues as many progress notifications as fit. The rest follow once those are written.
     */
    private void queueDue() {
        while (!due.isEmpty() && sender.acceptsResponses()) {
            Watcher watcher = due.remove();
            // Since the tick, catch-up may have taken the watcher past the event loop's revision.
            long current = Math.max(loop.states().revision(), watcher.next() - 1);
            if (watcher.isSynced() && current >= watcher.requestedStart()) {
                sender.queueResponse(WatchReply.progress(watcher.id(), current));
            }
        }
        sender.whenEmpty(due.isEmpty() ? null : this::queueDue);
    }

    void close() {
        due.clear();
        requiredRevision = 0; // lets the event loop drop a pending request
    }
}
