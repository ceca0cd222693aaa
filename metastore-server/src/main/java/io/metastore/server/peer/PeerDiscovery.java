package io.metastore.server.peer;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.peer.PeerGrpc;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches a cluster's member list before this member joins. */
public final class PeerDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(PeerDiscovery.class);
    private static final int MAX_ANSWER_BYTES = 1 << 20;
    /** A short timeout for peers that may not be running. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    /**
     * The timeout for peers that start-up depends on, on a machine that may be very busy (etcd:
     * GetClusterFromRemotePeers).
     */
    private static final Duration NEEDED_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration PAUSE = Duration.ofMillis(50);

    private PeerDiscovery() {}

    /**
     * The first response of a member that knows the cluster's members; empty if there is none. Blocks for some seconds.
     */
    public static Optional<MembersResponse> askAny(PeerDialer dialer, List<URI> urls) {
        return askEach(dialer, urls, answer -> true, TIMEOUT);
    }

    /**
     * Like {@link #askAny}, but skips stale responses: a peer can lag behind the one that acknowledged a change.
     *
     * @param retryTimeout how long to retry while all responses are stale
     * @return the first current response, otherwise the last stale one
     */
    public static Optional<MembersResponse> askUntil(
            PeerDialer dialer, List<URI> urls, Predicate<MembersResponse> upToDate, Duration retryTimeout)
            throws InterruptedException {
        long giveUp = System.nanoTime() + retryTimeout.toNanos();
        while (true) {
            Optional<MembersResponse> answer = askEach(dialer, urls, upToDate, NEEDED_TIMEOUT);
            if (answer.isEmpty() || upToDate.test(answer.get()) || System.nanoTime() - giveUp >= 0) {
                return answer;
            }
            TimeUnit.NANOSECONDS.sleep(PAUSE.toNanos());
        }
    }

    /** The first wanted response, or the last if none is. */
    private static Optional<MembersResponse> askEach(
            PeerDialer dialer, List<URI> urls, Predicate<MembersResponse> wanted, Duration timeout) {
        Optional<MembersResponse> last = Optional.empty();
        for (URI url : urls) {
            ManagedChannel channel = dialer.channelTo(url)
                    .maxInboundMessageSize(MAX_ANSWER_BYTES)
                    .build();
            try {
                MembersResponse answer = PeerGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                        .members(MembersRequest.getDefaultInstance());
                if (answer.getMembersCount() > 0) {
                    last = Optional.of(answer);
                    if (wanted.test(answer)) {
                        return last;
                    }
                }
            } catch (StatusRuntimeException failure) {
                LOG.debug("cannot fetch the member list url={}", url, failure);
            } finally {
                channel.shutdownNow();
            }
        }
        return last;
    }
}
