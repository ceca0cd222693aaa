package io.metastore.server.internal.features.standby.source;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallTimer;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.FailoverRouter;
import io.metastore.internal.remote.Headers;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Login;
import io.metastore.internal.remote.Route;
import io.metastore.internal.remote.SnapshotDownload;
import io.metastore.internal.tls.ClientFiles;
import io.metastore.server.config.StandbyConfig;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.standby.login.SourceLogin;
import io.metastore.server.internal.net.tls.MonitoredClientTls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A connection to one member of the cluster that a standby follows. It never fails over, because a lease list, hash or
 * snapshot is current only after a linearizable read on the same member. Thread-safe.
 */
public final class Source implements AutoCloseable {
    public static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[1]);

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration CHUNK_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration HASH_TIMEOUT = Duration.ofMinutes(5);
    private static final RangeRequest NOTHING =
            RangeRequest.newBuilder().setKey(LOWEST_KEY).setCountOnly(true).build();

    private final FailoverRouter router;
    private final Invoker invoker;
    private final Scope scope;
    private final AtomicLong clusterId;
    private final AtomicInteger hashes;

    private Source(FailoverRouter router, Invoker invoker, Scope scope, AtomicLong clusterId, AtomicInteger hashes) {
        this.router = router;
        this.invoker = invoker;
        this.scope = scope;
        this.clusterId = clusterId;
        this.hashes = hashes;
    }

    /**
     * Connects to the first healthy endpoint, and checks its cluster ID.
     *
     * @param attempt rotates the endpoints, so that one bad member cannot fail every attempt
     * @param clusterId the ID that responses must have; 0 for that of the first response
     */
    public static Source connect(StandbyConfig config, int attempt, long clusterId, CallTimer timer, Scope scope) {
        List<Endpoint> endpoints = new ArrayList<>();
        config.endpoints().forEach(url -> endpoints.add(Endpoint.parse(url, false)));
        Collections.rotate(endpoints, -attempt);
        Login login = SourceLogin.of(config);
        FailoverRouter router = FailoverRouter.start(endpoints, tlsOf(config), timer.executor());
        try {
            Route route = awaitRoute(router, scope);
            Source source = new Source(
                    router,
                    new Invoker(() -> route, timer, login, TIMEOUT).whileReceiving(),
                    scope,
                    new AtomicLong(clusterId),
                    new AtomicInteger());
            SourceInfo.requireSameCluster(source);
            return source;
        } catch (RuntimeException failure) {
            router.close();
            throw failure;
        }
    }

    /** Throws {@link IllegalArgumentException} if a credential file is unusable. Each connection reads the files again. */
    public static void checkCredentials(StandbyConfig config) {
        SourceLogin.of(config);
        if (config.trustedCa().isPresent() || config.certificate().isPresent()) {
            tlsOf(config).context();
        }
    }

    private static ClientTls tlsOf(StandbyConfig config) {
        ClientFiles files = new ClientFiles(
                config.trustedCa().orElse(null),
                config.certificate().orElse(null),
                config.key().orElse(null),
                true,
                config.serverUris());
        return new MonitoredClientTls(files, config.revocationLists().orElse(null));
    }

    private static Route awaitRoute(FailoverRouter router, Scope scope) {
        long start = System.nanoTime();
        while (true) {
            try {
                return router.route();
            } catch (CallException unreachable) {
                if (unreachable.stage() != CallException.Stage.NOT_SENT
                        || System.nanoTime() - start > CONNECT_TIMEOUT.toNanos()) {
                    throw unreachable;
                }
                scope.sleep(Scope.POLL);
            }
        }
    }

    /** The same connection, whose calls wait in another scope. */
    public Source in(Scope other) {
        return new Source(router, invoker, other, clusterId, hashes);
    }

    public Scope scope() {
        return scope;
    }

    /** Throws {@link CallException} if the call fails. */
    public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return scope.await(send(method, request));
    }

    public <Q, R> CompletableFuture<R> send(MethodDescriptor<Q, R> method, Q request) {
        scope.check();
        return invoker.call(method, request)
                .exceptionallyCompose(failure ->
                        isHashing() && CallException.from(failure).status().getCode() == Status.Code.DEADLINE_EXCEEDED
                                ? send(method, request)
                                : CompletableFuture.failedFuture(failure));
    }

    /** Makes a linearizable read. */
    public ResponseHeader current() {
        return checked(call(KVGrpc.getRangeMethod(), NOTHING).getHeader());
    }

    public ResponseHeader checked(ResponseHeader header) {
        clusterId.compareAndSet(0, header.getClusterId());
        if (header.getClusterId() != clusterId.get()) {
            throw new StandbyException(
                    StandbyException.Kind.OTHER_CLUSTER,
                    "--standby-of names cluster %s, but this standby follows cluster %s"
                            .formatted(Long.toHexString(header.getClusterId()), Long.toHexString(clusterId.get())));
        }
        return header;
    }

    /** Whether the source's compact revision is above this one. */
    public boolean isCompacted(long revision) {
        try {
            checked(call(
                            KVGrpc.getRangeMethod(),
                            NOTHING.toBuilder()
                                    .setRevision(revision)
                                    .setSerializable(true)
                                    .build())
                    .getHeader());
            return false;
        } catch (CallException failure) {
            if (failure.error() == EtcdError.COMPACTED) {
                return true;
            }
            throw failure;
        }
    }

    public long countKeys(long revision) {
        return call(
                        KVGrpc.getRangeMethod(),
                        NOTHING.toBuilder()
                                .setRangeEnd(LOWEST_KEY)
                                .setRevision(revision)
                                .build())
                .getCount();
    }

    /** Hashes the current revision. For an explicit one, etcd may return a hash that it cached during a compaction. */
    public HashKVResponse hash() {
        hashes.incrementAndGet();
        try {
            HashKVResponse hash = scope.await(invoker.withTimeout(HASH_TIMEOUT)
                    .call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()));
            long revision = checked(hash.getHeader()).getRevision();
            // Before etcd 3.6, only the header has the revision.
            return hash.getHashRevision() > 0
                    ? hash
                    : hash.toBuilder().setHashRevision(revision).build();
        } finally {
            hashes.decrementAndGet();
        }
    }

    /** An etcd member applies no writes while it hashes, so other calls may time out. */
    public boolean isHashing() {
        return hashes.get() > 0;
    }

    /** Saves a snapshot that has all changes so far. Closing the connection aborts the download. */
    public void saveSnapshot(Path file) throws IOException {
        current();
        Progress progress = Progress.inLog();
        AtomicLong received = new AtomicLong();
        try {
            SnapshotDownload.save(invoker.withTimeout(CHUNK_TIMEOUT), file, CHUNK_TIMEOUT, chunk -> {
                if (received.get() == 0) {
                    progress.begin(
                            "downloading snapshot",
                            chunk.getRemainingBytes() + chunk.getBlob().size());
                }
                progress.at(received.addAndGet(chunk.getBlob().size()));
            });
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            scope.check();
        }
        // Verify the cluster ID with a read, because a snapshot has none.
        current();
    }

    /** For calls with another timeout or user. */
    public Invoker invoker() {
        return invoker;
    }

    public <Q, R> ClientCall<Q, R> open(
            MethodDescriptor<Q, R> method, CallOptions options, ClientCall.Listener<R> listener) {
        Metadata headers = Headers.of(scope.await(invoker.token()), true);
        ClientCall<Q, R> call = invoker.router().route().channel().newCall(method, options);
        call.start(listener, headers);
        return call;
    }

    @Override
    public void close() {
        router.close();
    }
}
