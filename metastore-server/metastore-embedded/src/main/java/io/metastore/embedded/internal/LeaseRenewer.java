package io.metastore.embedded.internal;

import com.google.common.collect.Comparators;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.internal.remote.Connectivity;
import io.metastore.internal.remote.Invoker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews all leases of one login on one stream. Confined to the timer, except for {@link #renew}.
 *
 * <p>A response can be stuck after a large transfer on a slow link, or after another lease's renewal. A late renewal is
 * therefore repeated on a spare connection, which exists only while it is needed.
 */
final class LeaseRenewer {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseRenewer.class);
    private static final Duration IDLE = Duration.ofSeconds(30);
    /** A renewal is late after this fraction of the time to live. Half of that time is then left. */
    private static final int LATE_DIVISOR = 6;

    private final ClientRuntime runtime;
    private final Invoker invoker;
    private final Map<Long, Renewal> due = new LinkedHashMap<>();
    private final Set<GrantedLease> live = new HashSet<>();
    private final Sender shared = new Sender(false);
    private final Sender spare = new Sender(true);
    private boolean polling;

    private record Renewal(GrantedLease lease, long sinceNanos, Set<KeepAliveStream> sentOn) {}

    private record Sent(GrantedLease lease, long nanos) {}

    LeaseRenewer(ClientRuntime runtime, Invoker invoker) {
        this.runtime = runtime;
        this.invoker = invoker;
    }

    /** Renews a lease once, and retries until that succeeds or the lease is lost. */
    void renew(GrantedLease lease) {
        invoker.timer().executor().execute(() -> {
            Renewal renewal =
                    due.computeIfAbsent(lease.id(), id -> new Renewal(lease, System.nanoTime(), new HashSet<>()));
            renewal.sentOn().clear();
            shared.send(renewal);
            pollLater();
            if (live.add(lease)) {
                lease.lifetime()
                        .whenCompleteAsync(
                                (done, closed) -> forget(lease), invoker.timer().executor());
            }
        });
    }

    private void forget(GrantedLease lease) {
        due.remove(lease.id());
        live.remove(lease);
        if (live.isEmpty()) {
            shared.close();
            spare.close();
        }
    }

    private void pollLater() {
        if (!polling && !due.isEmpty()) {
            polling = true;
            runtime.retryLater(this::poll);
        }
    }

    private void poll() {
        polling = false;
        pollLater();
        shared.check();
        spare.check();
        for (Renewal renewal : due.values()) {
            shared.send(renewal);
            if (since(renewal.sinceNanos()).compareTo(renewal.lease().ttl().dividedBy(LATE_DIVISOR)) > 0
                    && invoker.router().connectivity() == Connectivity.CONNECTED) {
                spare.send(renewal);
            }
        }
    }

    private static Duration since(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }

    /** Keeps a stream open, and replaces it when it fails or stays silent. */
    private final class Sender {
        private static final Duration MIN_SILENCE = Duration.ofSeconds(2);
        private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

        private final boolean onOwnConnection;
        private @Nullable KeepAliveStream stream;
        private Duration maxSilence = MIN_SILENCE;

        Sender(boolean onOwnConnection) {
            this.onOwnConnection = onOwnConnection;
        }

        void send(Renewal renewal) {
            if (stream == null
                    || (stream.isClosed() && since(stream.activeNanos).compareTo(RETRY_PAUSE) > 0)) {
                stream = new KeepAliveStream(() -> maxSilence = MIN_SILENCE);
                stream.open(LeaseGrpc.getLeaseKeepAliveMethod(), onOwnConnection);
                if (onOwnConnection) {
                    stream.closeWhenIdle();
                }
            }
            renewal.sentOn().removeIf(BidiStream::isClosed);
            if (!stream.isClosed() && renewal.sentOn().add(stream)) {
                stream.renew(renewal.lease());
            }
        }

        void close() {
            if (stream != null) {
                stream.cancel();
                stream = null;
            }
        }

        void check() {
            if (stream == null || stream.isClosed()) {
                return;
            }
            if (stream.isOnOldRoute()) {
                stream.cancel();
            } else if (!stream.unanswered.isEmpty() && since(stream.activeNanos).compareTo(maxSilence) > 0) {
                stream.cancel();
                maxSilence = Comparators.min(maxSilence.multipliedBy(2), IDLE); // the link may only be slow
            }
        }
    }

    private final class KeepAliveStream extends BidiStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        private final Queue<Sent> unanswered = new ArrayDeque<>();
        private final Runnable onProgress;
        private long activeNanos = System.nanoTime();

        KeepAliveStream(Runnable onProgress) {
            super(invoker, invoker.timer().executor());
            this.onProgress = onProgress;
        }

        void renew(GrantedLease lease) {
            if (unanswered.isEmpty()) {
                activeNanos = System.nanoTime();
            }
            unanswered.add(new Sent(lease, System.nanoTime()));
            send(LeaseKeepAliveRequest.newBuilder().setID(lease.id()).build());
        }

        void closeWhenIdle() {
            if (since(activeNanos).compareTo(IDLE) >= 0) {
                cancel();
            } else if (!isClosed()) {
                runtime.schedule(IDLE, this::closeWhenIdle);
            }
        }

        /** Credits the lease's oldest request, so that the local deadline never passes the leader's. */
        @Override
        void onResponse(LeaseKeepAliveResponse response) {
            activeNanos = System.nanoTime();
            onProgress.run();
            unanswered.stream()
                    .filter(sent -> sent.lease().id() == response.getID())
                    .findFirst()
                    .ifPresent(sent -> {
                        unanswered.remove(sent);
                        due.computeIfPresent(
                                response.getID(),
                                (id, renewal) -> sent.nanos() - renewal.sinceNanos() >= 0 ? null : renewal);
                        sent.lease().onRenewed(sent.nanos(), response.getTTL());
                    });
        }

        @Override
        void onFailure(CallException failure) {
            if (!discardTokenIfStale(failure) && !runtime.isClosed() && !Errors.isTransient(Errors.ofRead(failure))) {
                // A member answers in order, so its rejection concerns the oldest request. A failed login concerns all.
                unanswered.stream()
                        .limit(failure.stage() == Stage.SENT ? 1 : unanswered.size())
                        .forEach(sent -> {
                            due.remove(sent.lease().id());
                            LOG.warn(
                                    "failed to renew lease {}: {}",
                                    Long.toHexString(sent.lease().id()),
                                    failure.getMessage());
                        });
            }
            unanswered.clear();
        }
    }
}
