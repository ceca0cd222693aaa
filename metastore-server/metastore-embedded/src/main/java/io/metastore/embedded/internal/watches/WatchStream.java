package io.metastore.embedded.internal.watches;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.WatchCancelRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchProgressRequest;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.BidiStream;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.internal.remote.Invoker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One Watch call. It registers watches on a member, and routes the responses to them. */
final class WatchStream extends BidiStream<WatchRequest, WatchResponse> {
    private static final long NO_WATCH = -1;
    private static final long FROM_NOW = 0;
    /**
     * etcd's gRPC proxy drops a denial, so a member sends it as a compaction with this header revision. The denied user can be
     * that of another client of the proxy.
     */
    private static final long DENIAL_BEHIND_PROXY = Long.MAX_VALUE - 1;

    private static final int MAX_PENDING = 512;
    private static final Duration UPSTREAM_TIMEOUT = Duration.ofSeconds(5);
    /** Allows for two progress requests that a member drops because a watch is briefly behind. */
    private static final long MAX_PROGRESS_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final WatchRequest PROGRESS_REQUEST = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    private final WatchMultiplexer owner;
    private final Invoker upstream;
    private final SequencedSet<ResumingWatch> waiting = new LinkedHashSet<>();
    private final Queue<Entry> pending = new ArrayDeque<>();
    private final Map<Long, Entry> registered = new HashMap<>();
    /** The pending and registered entries, except those of removed watches. */
    private final Map<ResumingWatch, Entry> entries = new HashMap<>();

    private Peer peer = Peer.UNKNOWN;
    private CompletableFuture<?> upstreamCheck = CompletableFuture.completedFuture(null);
    private long lastId;
    private long knownRevision;
    private long progressRequests;
    private long progressResponses;
    private long activeNanos = System.nanoTime();
    /** When the first progress request after the last response was sent; null if there is none. */
    private volatile @Nullable Long unconfirmedNanos;

    private enum Peer {
        UNKNOWN,
        MEMBER,
        /** etcd's gRPC proxy assigns its own IDs from 0, confirms watches in any order, and ignores progress requests. */
        PROXY
    }

    private static final class Entry {
        final ResumingWatch watch;
        final WatchCreateRequest request;
        final long earlierProgressRequests;
        long id = NO_WATCH;
        long createdRevision;
        boolean synced;

        Entry(ResumingWatch watch, WatchCreateRequest request, long earlierProgressRequests) {
            this.watch = watch;
            this.request = request;
            this.earlierProgressRequests = earlierProgressRequests;
        }
    }

    WatchStream(WatchMultiplexer owner, Invoker invoker, Executor serial) {
        super(invoker, serial);
        this.owner = owner;
        this.upstream = invoker.withTimeout(UPSTREAM_TIMEOUT).whileReceiving();
    }

    void add(ResumingWatch watch) {
        waiting.add(watch);
        sendCreations();
    }

    void remove(ResumingWatch watch) {
        waiting.remove(watch);
        Entry entry = entries.remove(watch);
        if (entry != null && registered.remove(entry.id) != null) {
            sendCancellation(entry.id);
        }
    }

    private void sendCreations() {
        while (!waiting.isEmpty() && pending.size() < (peer == Peer.MEMBER ? MAX_PENDING : 1)) {
            ResumingWatch watch = waiting.getFirst();
            waiting.remove(watch);
            // One start revision in the future would block the progress responses of the whole stream.
            long next = watch.cursor().next();
            long start = next > knownRevision && peer != Peer.PROXY ? FROM_NOW : next;
            Entry entry = new Entry(
                    watch,
                    watch.request().setWatchId(++lastId).setStartRevision(start).build(),
                    progressRequests);
            if (!expectsResponse()) {
                activeNanos = System.nanoTime();
            }
            pending.add(entry);
            entries.put(watch, entry);
            send(WatchRequest.newBuilder().setCreateRequest(entry.request).build());
        }
    }

    private void sendCancellation(long id) {
        send(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build());
    }

    /** Keeps the resume revision of quiet watches ahead of compaction. */
    void requestProgress() {
        if (peer == Peer.MEMBER) {
            progressRequests++;
            if (unconfirmedNanos == null) {
                unconfirmedNanos = System.nanoTime();
            }
            send(PROGRESS_REQUEST);
        } else if (peer == Peer.PROXY && upstreamCheck.isDone() && !entries.isEmpty()) {
            checkUpstream(entries.keySet().iterator().next().keys());
        }
    }

    /** The proxy reports neither a lost member nor a watch that it could not resume with an old token. A read reveals both. */
    private void checkUpstream(Keys readable) {
        upstreamCheck = upstream.call(KVGrpc.getRangeMethod(), readable.countFirst())
                .whenComplete((read, failure) -> ifOpen(() -> {
                    if (failure != null || !hasCurrentToken()) {
                        String cause = failure == null ? "the token has expired" : failure.getMessage();
                        fail(CallException.unavailable("the proxy may have lost its watches: " + cause, Stage.SENT));
                    }
                }));
    }

    private boolean expectsResponse() {
        return peer == Peer.MEMBER || !pending.isEmpty();
    }

    /** A backlog in the member delays progress responses, and one in the network delays probes too. Thread-safe. */
    boolean isTimely() {
        Long since = unconfirmedNanos;
        return (since == null || System.nanoTime() - since < MAX_PROGRESS_WAIT_NANOS) && !isCongested();
    }

    Duration silence() {
        return Duration.ofNanos(expectsResponse() ? System.nanoTime() - activeNanos : 0);
    }

    @Override
    protected void onResponse(WatchResponse response) {
        activeNanos = System.nanoTime();
        knownRevision = Math.max(knownRevision, response.getHeader().getRevision());
        Entry entry = registered.get(response.getWatchId());
        if (entry != null) {
            route(entry, response);
        } else if (response.getCreated()) {
            onCreated(pending.remove(), response);
            sendCreations();
        } else if (response.getWatchId() == NO_WATCH && !response.getCanceled()) {
            onStreamProgress(response.getHeader());
        }
    }

    private void onCreated(Entry entry, WatchResponse response) {
        ResumingWatch watch = entry.watch;
        boolean isWanted = entry.equals(entries.get(watch));
        if (response.getCanceled()) {
            if (isWanted) {
                onCanceled(watch, response);
            }
            return;
        }
        entry.id = response.getWatchId();
        if (peer == Peer.UNKNOWN) {
            peer = entry.id == entry.request.getWatchId() ? Peer.MEMBER : Peer.PROXY;
        }
        owner.onAccepted();
        if (isWanted) {
            registered.put(entry.id, entry);
            confirm(entry, response.getHeader());
        } else {
            sendCancellation(entry.id);
        }
    }

    private void confirm(Entry entry, ResponseHeader header) {
        ResumingWatch watch = entry.watch;
        WatchCursor cursor = watch.cursor();
        boolean needsHistory = cursor.next() != FROM_NOW && cursor.next() <= header.getRevision();
        if (cursor.isOtherHistory(header, history())) {
            owner.fail(
                    watch,
                    new RejectedException(
                            Reason.COMPACTED,
                            "the cluster has a new history, as after a restore, a force or the loss of its data"));
        } else if (cursor.isOtherCluster(header) || cursor.isAheadOf(header)) {
            owner.verify(watch, header);
        } else if (needsHistory && entry.request.getStartRevision() == FROM_NOW) {
            remove(watch);
            waiting.add(watch);
        } else {
            entry.synced = !needsHistory || peer == Peer.PROXY;
            entry.createdRevision = header.getRevision();
            cursor.observe(header);
            cursor.observeHistory(history());
            cursor.onRegistered(header.getRevision());
            watch.onRegistered(entry.synced);
            if (!entry.synced && pending.isEmpty()) {
                requestProgress();
            }
        }
    }

    private void route(Entry entry, WatchResponse response) {
        ResumingWatch watch = entry.watch;
        ResponseHeader header = response.getHeader();
        if (response.getCanceled() || response.getCompactRevision() > 0) {
            onCanceled(watch, response);
        } else if (watch.cursor().isOtherCluster(header)) {
            owner.verify(watch, header); // a proxy has reconnected
        } else if (response.getEventsCount() > 0) {
            watch.cursor().observe(header);
            if (!watch.offer(response)) {
                owner.suspend(watch);
            }
        } else if (!response.getCreated()) {
            watch.cursor().observe(header);
            watch.cursor().onProgress(header.getRevision());
        }
    }

    private void onStreamProgress(ResponseHeader header) {
        progressResponses++;
        unconfirmedNanos = null;
        owner.onAllSynced();
        for (Entry entry : registered.values()) {
            // In etcd a confirmation can overtake an earlier progress response, which says nothing about the new watch.
            if (header.getRevision() > entry.createdRevision || progressResponses > entry.earlierProgressRequests) {
                entry.watch.cursor().observe(header);
                entry.watch.cursor().onProgress(header.getRevision());
            }
            if (!entry.synced && header.getRevision() >= entry.createdRevision) {
                entry.synced = true;
                entry.watch.onSynced();
            }
        }
    }

    private void onCanceled(ResumingWatch watch, WatchResponse response) {
        CallException cause = Errors.ofCancellation(response);
        if (response.getHeader().getRevision() == DENIAL_BEHIND_PROXY && watch.mayRetryBehindProxy(System.nanoTime())) {
            owner.retry(watch);
        } else if (response.getCompactRevision() > 0) {
            owner.fail(
                    watch,
                    new RejectedException(
                            Reason.COMPACTED,
                            EtcdError.COMPACTED.text() + "; the oldest revision is " + response.getCompactRevision()));
        } else if (discardTokenIfStale(cause)) {
            fail(cause); // the token belongs to the stream
        } else if ((upstream.mayBeFormerUser(cause) || isRevoked(response, cause)) && watch.isFirstDenial()) {
            owner.retryAsCurrentUser(watch);
        } else if (Errors.isTransient(Errors.ofRead(cause))
                || (watch.wasRegistered() && response.getCreated() && cause.error() == null)) {
            owner.retry(watch); // for example, the member still counts the watches of a broken connection
        } else {
            owner.fail(watch, Errors.ofRead(cause));
        }
    }

    /** The user may still be authorized, for example if its permission was revoked and granted again. */
    private static boolean isRevoked(WatchResponse response, CallException cause) {
        return !response.getCreated() && cause.error() == EtcdError.PERMISSION_DENIED;
    }

    @Override
    protected void onFailure(CallException failure) {
        if (failure.status().getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            // An oversized key would break every new stream too.
            pending.stream()
                    .filter(entry -> !entry.watch.wasRegistered())
                    .max(Comparator.comparingInt(entry -> entry.request.getSerializedSize()))
                    .ifPresent(largest -> owner.fail(largest.watch, Errors.ofRead(failure)));
        }
        owner.onStreamFailure(failure, discardTokenIfStale(failure));
    }
}
