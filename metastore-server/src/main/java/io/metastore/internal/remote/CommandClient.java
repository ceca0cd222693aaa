package io.metastore.internal.remote;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.internal.remote.CallException.Stage;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Blocking calls for a subcommand. Unlike an {@link Invoker}, it also repeats a request that may have been applied, so each
 * must be safe to repeat. All calls go to one cluster, and fail with {@link CallException}. Not thread-safe.
 */
public final class CommandClient implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** How long to keep dialing after all endpoints have failed. */
    private static final Duration REDIAL = Duration.ofSeconds(2);

    private static final int ATTEMPTS = 10;
    private static final long RETRY_MILLIS = 500;

    private final CallTimer timer = new CallTimer(new DefaultThreadFactory("metastore-client-timer", true));
    private final FailoverRouter router;
    private final Invoker invoker;
    private long clusterId;

    private CommandClient(List<Endpoint> endpoints, ClientTls tls, @Nullable Login login) {
        router = FailoverRouter.start(endpoints, tls, timer.executor());
        invoker = new Invoker(router, timer, login, TIMEOUT).whileReceiving();
    }

    /**
     * Connects to the first endpoint that responds.
     *
     * @throws IOException with each endpoint's failure, if none does
     * @throws IllegalArgumentException if the TLS files are unusable
     */
    public static CommandClient connect(List<Endpoint> endpoints, ClientTls tls, @Nullable Login login)
            throws IOException {
        CommandClient client = new CommandClient(endpoints, tls, login);
        try {
            client.awaitMember();
            return client;
        } catch (InterruptedException stopped) {
            client.close();
            throw interrupted();
        } catch (CallException unreachable) {
            client.close();
            String reason = String.valueOf(unreachable.getMessage());
            // A TLS port closes a plaintext connection without a response.
            boolean dropped = reason.contains("Network closed") || reason.contains("Connection reset");
            boolean plaintext = endpoints.stream().noneMatch(Endpoint::tls);
            throw new IOException(reason + (dropped && plaintext ? " (the member may require TLS)" : ""), unreachable);
        }
    }

    /** Also waits after a failed handshake: a member accepts some rare certificates only at the second attempt. */
    private void awaitMember() throws InterruptedException {
        long start = System.nanoTime();
        for (long dialedNanos = start; ; Thread.sleep(BlockingCall.POLL_MILLIS)) {
            try {
                router.route();
                return;
            } catch (CallException unreachable) {
                long now = System.nanoTime();
                if (router.connectivity() != Connectivity.DISCONNECTED) {
                    dialedNanos = now;
                }
                // If the first attempt was slow, the second will be too.
                if (now - dialedNanos >= REDIAL.toNanos() + (dialedNanos - start) || now - start >= TIMEOUT.toNanos()) {
                    throw unreachable;
                }
            }
        }
    }

    public Invoker invoker() {
        return invoker;
    }

    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) throws IOException {
        BlockingCall<R> send = (route, channel) ->
                BlockingCall.await(invoker.withRouter(() -> route).call(method, request));
        return repeat(() -> BlockingCall.invoke(invoker, inSameCluster(send)));
    }

    /** Runs a stream, or a call with its own deadline. */
    public <T> T call(Function<Channel, T> request) throws IOException {
        return repeat(() -> BlockingCall.invoke(invoker, inSameCluster((route, channel) -> request.apply(channel))));
    }

    /** Runs a call that an election or a short pause of the member must not abort. */
    public <T> T callLong(Function<Channel, T> request) throws IOException {
        return repeat(
                () -> BlockingCall.invokeLong(invoker, inSameCluster((route, channel) -> request.apply(channel))));
    }

    /** Around a migration, an endpoint list or a load balancer can lead to two clusters. */
    private <T> BlockingCall<T> inSameCluster(BlockingCall<T> call) {
        return (route, channel) -> {
            long found = ClusterGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .memberList(MemberListRequest.getDefaultInstance())
                    .getHeader()
                    .getClusterId();
            if (clusterId != 0 && found != clusterId) {
                throw new IOException("the command began on cluster " + Long.toHexString(clusterId)
                        + ", but the endpoints now lead to cluster " + Long.toHexString(found)
                        + ". It may be partly done; repeat it with the first cluster's endpoints");
            }
            clusterId = found;
            return call.run(route, channel);
        };
    }

    private interface Attempt<T> {
        T run() throws IOException, InterruptedException;
    }

    private static <T> T repeat(Attempt<T> attempt) throws IOException {
        try {
            for (int number = 1; ; number++) {
                try {
                    return attempt.run();
                } catch (CallException failure) {
                    // A request that was not sent has already waited for a whole timeout.
                    boolean mayPass = failure.isTransient() || failure.error() == EtcdError.TOO_MANY_REQUESTS;
                    if (number == ATTEMPTS || failure.stage() != Stage.SENT || !mayPass) {
                        throw failure;
                    }
                    Thread.sleep(RETRY_MILLIS);
                }
            }
        } catch (InterruptedException stopped) {
            throw interrupted();
        }
    }

    private static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("interrupted");
    }

    @Override
    public void close() {
        router.close();
        timer.close();
    }
}
