package io.metastore.server.internal.net.peer;

import com.google.common.base.Throwables;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.peer.PeerGrpc;
import io.metastore.server.config.value.HostPort;
import io.metastore.server.internal.net.peer.PeerDialer.Protocol;
import io.metastore.server.internal.net.tls.SecretTls;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches a cluster's member list before this member joins. */
public final class PeerDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(PeerDiscovery.class);
    private static final int MAX_RESPONSE_BYTES = 1 << 20;
    /** A short timeout for peers that may not be running. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    /**
     * The timeout for peers that start-up depends on, on a machine that may be very busy (etcd:
     * GetClusterFromRemotePeers).
     */
    private static final Duration NEEDED_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration PAUSE = Duration.ofMillis(50);

    /** A rare form of certificate can fail one handshake on each side, which then changes its TLS provider. */
    private static final int TLS_ATTEMPTS = 3;

    private static final int MAX_CONCURRENT_QUERIES = 8;

    /**
     * A query without a response.
     *
     * @param message for the log, with the URL
     * @param lacksSecret whether the server has a peer secret that this one lacks
     */
    public record Failure(URI url, String message, boolean lacksSecret) {}

    private PeerDiscovery() {}

    /**
     * The first response of a member that knows the cluster's members; empty if there is none. Blocks for some seconds.
     */
    public static Optional<MembersResponse> askAny(PeerDialer dialer, List<URI> urls) {
        return queryEach(dialer, urls, answer -> true, TIMEOUT, failure -> {});
    }

    /**
     * Like {@link #askAny}, but skips stale responses: a peer can lag behind the one that acknowledged a change.
     *
     * @param retryTimeout how long to retry while all responses are stale
     * @param failures receives each failed query
     * @return the first current response, otherwise the last stale one
     */
    public static Optional<MembersResponse> askUntil(
            PeerDialer dialer,
            List<URI> urls,
            Predicate<MembersResponse> upToDate,
            Duration retryTimeout,
            Consumer<Failure> failures)
            throws InterruptedException {
        long giveUp = System.nanoTime() + retryTimeout.toNanos();
        while (true) {
            Optional<MembersResponse> answer = queryEach(dialer, urls, upToDate, NEEDED_TIMEOUT, failures);
            if (answer.isEmpty() || upToDate.test(answer.get()) || System.nanoTime() - giveUp >= 0) {
                return answer;
            }
            TimeUnit.NANOSECONDS.sleep(PAUSE.toNanos());
        }
    }

    /**
     * The responses of the peers that are running, in the order of {@code urls}. The queries are concurrent, because a
     * stopped peer uses up every timeout if a proxy accepts connections for it.
     */
    public static Map<URI, MembersResponse> askAllRunning(PeerDialer dialer, List<URI> urls)
            throws InterruptedException {
        return concurrently(urls, url -> askIfRunning(dialer, url));
    }

    /** Sends a request to all peers at once. The responses include those without a member list. */
    public static Map<URI, MembersResponse> askAll(
            PeerDialer dialer,
            Collection<URI> urls,
            MembersRequest request,
            Duration timeout,
            Consumer<Failure> failures)
            throws InterruptedException {
        return concurrently(List.copyOf(urls), url -> query(dialer, url, request, timeout, failures));
    }

    /** Sends each handshake to a server that is expected to refuse it, and closes the connections. */
    public static void greetAll(PeerDialer dialer, Map<URI, PeerHeaders> greetings, Duration timeout)
            throws InterruptedException {
        if (!greetings.isEmpty()) {
            var _ = concurrently(List.copyOf(greetings.keySet()), url -> {
                greet(dialer, url, dialer.protocol(), Objects.requireNonNull(greetings.get(url)), timeout);
                return Optional.empty();
            });
        }
    }

    private static void greet(PeerDialer dialer, URI url, Protocol protocol, PeerHeaders headers, Duration timeout) {
        try (PeerLoop loop = new PeerLoop("metastore-discovery-")) {
            Response response = new Response();
            Frame hello = Frame.of(Frame.HELLO, dialer.features(), headers.toBytes());
            new FramedStream(loop, MAX_RESPONSE_BYTES, hello, response).dial(dialer, url, protocol);
            var _ = response.body.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException refused) {
            LOG.debug("greeted a waiting server url={}", url, refused);
            if (dialer.fallback(protocol, Status.fromThrowable(refused)) == Protocol.FRAMED) {
                greet(dialer, url, Protocol.FRAMED, headers, timeout);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static Map<URI, MembersResponse> concurrently(
            List<URI> urls, Function<URI, Optional<MembersResponse>> query) throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(
                MAX_CONCURRENT_QUERIES, new DefaultThreadFactory("metastore-discovery", true));
        try {
            List<Future<Optional<MembersResponse>>> queries = urls.stream()
                    .map(url -> threads.submit(() -> query.apply(url)))
                    .toList();
            Map<URI, MembersResponse> responses = new LinkedHashMap<>();
            for (int i = 0; i < urls.size(); i++) {
                URI url = urls.get(i);
                queries.get(i).get().ifPresent(response -> responses.put(url, response));
            }
            return responses;
        } catch (ExecutionException failure) {
            throw new IllegalStateException("cannot query the peers: " + failure.getCause(), failure);
        } finally {
            threads.shutdownNow();
        }
    }

    /** Queries a peer that may be down. If it times out but accepts connections, either side is only slow, so it gets longer. */
    private static Optional<MembersResponse> askIfRunning(PeerDialer dialer, URI url) {
        long start = System.nanoTime();
        Optional<MembersResponse> response = askAny(dialer, List.of(url));
        boolean timedOut = response.isEmpty() && System.nanoTime() - start >= TIMEOUT.toNanos();
        return timedOut && HostPort.of(url).filter(PeerDiscovery::isListening).isPresent()
                ? queryEach(dialer, List.of(url), any -> true, NEEDED_TIMEOUT, failure -> {})
                : response;
    }

    private static boolean isListening(HostPort peer) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(peer.host(), peer.port()), (int) TIMEOUT.toMillis() / 2);
            return true;
        } catch (IOException down) {
            return false;
        }
    }

    /** The first wanted response, or the last if none is. */
    private static Optional<MembersResponse> queryEach(
            PeerDialer dialer,
            List<URI> urls,
            Predicate<MembersResponse> wanted,
            Duration timeout,
            Consumer<Failure> failures) {
        Optional<MembersResponse> last = Optional.empty();
        for (URI url : urls) {
            Optional<MembersResponse> answer = query(
                            dialer, url, MembersRequest.getDefaultInstance(), timeout, failures)
                    .filter(response -> response.getMembersCount() > 0);
            last = answer.isPresent() ? answer : last;
            if (answer.filter(wanted).isPresent() || Thread.currentThread().isInterrupted()) {
                break;
            }
        }
        return last;
    }

    private static Optional<MembersResponse> query(
            PeerDialer dialer, URI url, MembersRequest request, Duration timeout, Consumer<Failure> failures) {
        try {
            return Optional.of(fetch(
                    dialer,
                    url,
                    dialer.protocol(),
                    request,
                    timeout,
                    "https".equals(url.getScheme()) ? TLS_ATTEMPTS : 1));
        } catch (StatusRuntimeException | ExecutionException | TimeoutException | IOException failure) {
            LOG.debug("cannot fetch the member list url={}", url, failure);
            Status status = Status.fromThrowable(failure);
            boolean lacksSecret = status.getCode() == Handshake.NEEDS_SECRET.getCode()
                    || PeerStateLog.causeOf(status).contains(SecretTls.OTHER_SECRET);
            failures.accept(new Failure(url, describe(url, failure), lacksSecret));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return Optional.empty();
    }

    private static String describe(URI url, Exception failure) {
        if (failure instanceof TimeoutException) {
            return url + ": no response";
        }
        List<Throwable> causes = Throwables.getCausalChain(failure);
        String reason = PeerStateLog.causeOf(Status.fromThrowable(failure));
        if (causes.stream().anyMatch(SSLException.class::isInstance)) {
            return "TLS handshake with " + url + " failed: " + reason;
        }
        boolean unexplained = Status.fromThrowable(failure).getCause() != null
                && causes.stream()
                        .noneMatch(cause -> cause instanceof ConnectException
                                || cause instanceof NoRouteToHostException
                                || cause instanceof UnknownHostException);
        // A peer checks a certificate's names after the handshake, and then closes the connection without an alert.
        String hint = "https".equals(url.getScheme())
                ? " (the peer may have rejected this member's TLS certificate; see its log)"
                : " (the peer may require TLS)";
        return url + ": " + reason + (unexplained ? hint : "");
    }

    private static MembersResponse fetch(
            PeerDialer dialer, URI url, Protocol protocol, MembersRequest request, Duration timeout, int attempts)
            throws ExecutionException, InterruptedException, TimeoutException, IOException {
        try (PeerLoop loop = new PeerLoop("metastore-discovery-")) {
            Response response = new Response();
            new FramedStream(
                            loop,
                            MAX_RESPONSE_BYTES,
                            Frame.of(Frame.MEMBERS, dialer.features(), request.toByteArray()),
                            response)
                    .dial(dialer, url, protocol);
            return MembersResponse.parseFrom(response.body.get(timeout.toNanos(), TimeUnit.NANOSECONDS));
        } catch (ExecutionException failure) {
            Protocol fallback = dialer.fallback(protocol, Status.fromThrowable(failure));
            if (fallback != null) {
                return fallback == Protocol.GRPC
                        ? fetchByGrpc(dialer, url, request, timeout)
                        : fetch(dialer, url, fallback, request, timeout, attempts);
            }
            Throwable cause = Status.fromThrowable(failure).getCause();
            if (attempts > 1 && !(cause instanceof ConnectException || cause instanceof UnknownHostException)) {
                return fetch(dialer, url, protocol, request, timeout, attempts - 1);
            }
            throw failure;
        }
    }

    private static MembersResponse fetchByGrpc(PeerDialer dialer, URI url, MembersRequest request, Duration timeout) {
        ManagedChannel channel =
                dialer.channelTo(url).maxInboundMessageSize(MAX_RESPONSE_BYTES).build();
        try {
            return PeerGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
                    .members(request);
        } finally {
            channel.shutdownNow();
        }
    }

    private static final class Response implements PeerStream.Events {
        private final CompletableFuture<byte[]> body = new CompletableFuture<>();

        @Override
        public void opened() {}

        @Override
        public void progressed() {}

        @Override
        public void answered(long id, byte[] bytes) {
            body.complete(bytes);
        }

        @Override
        public void failed(long id, PeerException why) {
            body.completeExceptionally(why);
        }

        @Override
        public void closed(Status status, boolean refused) {
            body.completeExceptionally(status.asException());
        }
    }
}
