package io.metastore.embedded.internal.leases;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.collect.Comparators;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.embedded.internal.calls.BidiStream;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.SpareConnection;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.internal.remote.CallLimiter;
import io.metastore.internal.remote.Connectivity;
import io.metastore.internal.remote.Invoker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews all leases of one login, on one stream while that keeps up. Confined to the timer, except for {@link #renew}.
 *
 * <p>A response can be stuck after a large transfer on a slow link, or after other renewals: an etcd follower forwards one
 * renewal of a stream at a time. A late renewal is therefore repeated on a spare connection, which also takes the new ones
 * until the stream has caught up. That connection adds streams as its backlog grows, and exists only while it is needed.
 * A lease has at most one unanswered request on each connection.
 */
final class LeaseRenewer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseRenewer.class);
    private static final Duration IDLE = Duration.ofSeconds(30);
    /** Streams outlive their last lease by this long, because a member closes a connection that resets streams too often. */
    private static final Duration LINGER = Duration.ofSeconds(2);
    /** A renewal is late after this fraction of the time to live. Half of that time is then left. */
    private static final int LATE_DIVISOR = 6;
    /** Below the 100 streams that HTTP/2 recommends as a peer's lowest limit. */
    private static final int MAX_SPARE_STREAMS = 64;

    private final ClientRuntime runtime;
    private final Invoker invoker;
    private final LongSupplier nanoTime;
    private final Map<Long, Renewal> due = new LinkedHashMap<>();
    private final Set<GrantedLease> live = new HashSet<>();
    private final Sender shared;
    private final Sender spare;
    private boolean polling;
    private boolean lingering;

    /** Due since {@code firstNanos}. Only a request that was sent at {@code lastNanos} or later completes it. */
    private record Renewal(GrantedLease lease, long firstNanos, long lastNanos) {}

    private record Sent(GrantedLease lease, long nanos) {}

    LeaseRenewer(ClientRuntime runtime, Invoker invoker, LongSupplier nanoTime) {
        this.runtime = runtime;
        this.invoker = invoker;
        this.nanoTime = nanoTime;
        this.shared = new Sender(null, 1);
        this.spare = new Sender(new SpareConnection(invoker.router()), MAX_SPARE_STREAMS);
    }

    /** Renews a lease once, and retries until that succeeds or the lease is lost. */
    void renew(GrantedLease lease) {
        invoker.timer().executor().execute(() -> {
            long now = nanoTime.getAsLong();
            Renewal earlier = due.get(lease.id());
            Renewal renewal = new Renewal(lease, earlier == null ? now : earlier.firstNanos(), now);
            due.put(lease.id(), renewal);
            send(renewal);
            pollLater();
            if (live.add(lease)) {
                lease.lifetime()
                        .whenCompleteAsync(
                                (done, closed) -> forget(lease), invoker.timer().executor());
            }
        });
    }

    private void send(Renewal renewal) {
        boolean late = isLate(renewal.lease(), renewal.firstNanos());
        boolean useSpare = (late || shared.isBehind()) && invoker.router().connectivity() == Connectivity.CONNECTED;
        if (late || !useSpare) {
            shared.send(renewal.lease());
        }
        if (useSpare) {
            spare.send(renewal.lease());
        }
    }

    private void forget(GrantedLease lease) {
        due.remove(lease.id());
        live.remove(lease);
        if (live.isEmpty() && !lingering) {
            lingering = true;
            runtime.schedule(LINGER, this::closeIfUnused);
        }
    }

    private void closeIfUnused() {
        lingering = false;
        if (live.isEmpty()) {
            shared.close();
            spare.close();
        }
    }

    private void pollLater() {
        if (!polling && !due.isEmpty()) {
            polling = true;
            runtime.retryLater(() -> {
                polling = false;
                pollLater();
                poll();
            });
        }
    }

    @VisibleForTesting
    void poll() {
        shared.check();
        spare.check();
        due.values().forEach(this::send);
    }

    private boolean isLate(GrantedLease lease, long sinceNanos) {
        return since(sinceNanos).compareTo(lease.ttl().dividedBy(LATE_DIVISOR)) > 0;
    }

    private static void logFailure(long leaseId, CallException failure) {
        LOG.warn("failed to renew lease {}: {}", Long.toHexString(leaseId), failure.getMessage());
    }

    private Duration since(long nanos) {
        return Duration.ofNanos(nanoTime.getAsLong() - nanos);
    }

    /** The streams of one connection. It opens them on demand, and drops those that fail or stay silent. */
    private final class Sender {
        private static final Duration MIN_SILENCE = Duration.ofSeconds(2);
        private static final Duration RETRY_PAUSE = Duration.ofMillis(50);
        /** Another stream opens when each has this many unanswered requests. */
        private static final int STREAM_BACKLOG = 8;

        private final @Nullable SpareConnection connection;
        private final int maxStreams;
        private final List<KeepAliveStream> streams = new ArrayList<>();
        private final Set<Long> unansweredLeases = new HashSet<>();
        /** Lowered when the member refuses a stream, until the last one has closed. */
        private int allowedStreams;

        private Duration maxSilence = MIN_SILENCE;
        private long respondedNanos = nanoTime.getAsLong();
        private long failedNanos = respondedNanos - RETRY_PAUSE.toNanos();

        Sender(@Nullable SpareConnection connection, int maxStreams) {
            this.connection = connection;
            this.maxStreams = maxStreams;
            this.allowedStreams = maxStreams;
        }

        void send(GrantedLease lease) {
            KeepAliveStream stream = unansweredLeases.contains(lease.id()) ? null : selectStream();
            if (stream != null) {
                unansweredLeases.add(lease.id());
                stream.renew(lease);
            }
        }

        /** Fills the oldest streams first, so that surplus ones become idle. */
        private @Nullable KeepAliveStream selectStream() {
            KeepAliveStream shortest = null;
            for (KeepAliveStream stream : streams) {
                if (stream.unanswered.size() < STREAM_BACKLOG) {
                    return stream;
                }
                if (shortest == null || stream.unanswered.size() < shortest.unanswered.size()) {
                    shortest = stream;
                }
            }
            if (!mayOpenStream()) {
                return shortest;
            }
            KeepAliveStream added = new KeepAliveStream();
            streams.add(added);
            added.open(LeaseGrpc.getLeaseKeepAliveMethod(), connection);
            if (connection != null) {
                added.closeWhenIdle();
            }
            return added;
        }

        /** gRPC would queue a stream beyond the peer's limit, and its requests with it. */
        private boolean mayOpenStream() {
            CallLimiter limiter = invoker.router().limiter();
            return streams.size() < allowedStreams
                    && (limiter == null || streams.size() < limiter.maxStreams())
                    && since(failedNanos).compareTo(RETRY_PAUSE) >= 0;
        }

        boolean isBehind() {
            return streams.stream().anyMatch(KeepAliveStream::isBehind);
        }

        void check() {
            if (streams.stream().anyMatch(BidiStream::isOnOldRoute)) {
                close();
                return;
            }
            List<KeepAliveStream> silent =
                    streams.stream().filter(KeepAliveStream::isSilent).toList();
            if (!silent.isEmpty() && since(respondedNanos).compareTo(maxSilence) > 0) {
                close();
                maxSilence = Comparators.min(maxSilence.multipliedBy(2), IDLE); // the link may only be slow
            } else {
                silent.forEach(this::drop);
            }
        }

        void close() {
            List.copyOf(streams).forEach(this::drop);
        }

        private void drop(KeepAliveStream stream) {
            stream.cancel();
            streams.remove(stream);
            stream.unanswered.keySet().forEach(unansweredLeases::remove);
            stream.unanswered.clear();
            if (streams.isEmpty()) {
                allowedStreams = maxStreams;
                if (connection != null) {
                    connection.close();
                }
            }
        }

        private final class KeepAliveStream extends BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
            /** By lease ID, oldest first. */
            private final SequencedMap<Long, Sent> unanswered = new LinkedHashMap<>();

            private long activeNanos = nanoTime.getAsLong();
            private boolean responded;

            KeepAliveStream() {
                super(invoker, invoker.timer().executor());
            }

            void renew(GrantedLease lease) {
                long now = nanoTime.getAsLong();
                if (unanswered.isEmpty()) {
                    activeNanos = now;
                }
                unanswered.put(lease.id(), new Sent(lease, now));
                send(LeaseKeepAliveRequest.newBuilder().setID(lease.id()).build());
            }

            boolean isBehind() {
                if (unanswered.isEmpty()) {
                    return false;
                }
                Sent oldest = unanswered.firstEntry().getValue();
                return isLate(oldest.lease(), oldest.nanos());
            }

            boolean isSilent() {
                return !unanswered.isEmpty() && since(activeNanos).compareTo(maxSilence) > 0;
            }

            void closeWhenIdle() {
                if (isClosed()) {
                    return;
                }
                if (since(activeNanos).compareTo(IDLE) >= 0) {
                    drop(this);
                } else {
                    runtime.schedule(IDLE, this::closeWhenIdle);
                }
            }

            /** Credits the time of the request, so that the local deadline never passes the leader's. */
            @Override
            protected void onResponse(LeaseKeepAliveResponse response) {
                activeNanos = nanoTime.getAsLong();
                respondedNanos = activeNanos;
                responded = true;
                maxSilence = MIN_SILENCE;
                Sent sent = unanswered.remove(response.getID());
                if (sent != null) {
                    unansweredLeases.remove(response.getID());
                    due.computeIfPresent(
                            response.getID(),
                            (id, renewal) -> sent.nanos() - renewal.lastNanos() >= 0 ? null : renewal);
                    sent.lease().onRenewed(sent.nanos(), response.getTTL());
                }
            }

            @Override
            protected void onFailure(CallException failure) {
                failedNanos = nanoTime.getAsLong();
                if (!discardTokenIfStale(failure) && !runtime.isClosed()) {
                    if (invoker.mayBeFormerUser(failure)) {
                        retryAsCurrentUser(failure);
                    } else if (!Errors.isTransient(Errors.ofRead(failure))) {
                        giveUp(failure);
                    } else if (!responded) {
                        allowedStreams = Math.max(1, streams.size() - 1);
                    }
                }
                drop(this);
            }

            /** Repeats the denied renewal if the application has moved to another user, and otherwise gives it up. */
            private void retryAsCurrentUser(CallException denial) {
                unanswered.values().stream().findFirst().map(Sent::lease).ifPresent(lease -> {
                    due.remove(lease.id());
                    invoker.followRotation().thenRun(() -> {
                        if (hasCurrentToken()) {
                            logFailure(lease.id(), denial);
                        } else if (lease.isAlive()) {
                            LeaseRenewer.this.renew(lease);
                        }
                    });
                });
            }

            /** A member answers in order, so its rejection concerns the oldest request. A failed login concerns all. */
            private void giveUp(CallException failure) {
                unanswered.keySet().stream()
                        .limit(failure.stage() == Stage.SENT ? 1 : unanswered.size())
                        .forEach(id -> {
                            due.remove(id);
                            logFailure(id, failure);
                        });
            }
        }
    }
}
