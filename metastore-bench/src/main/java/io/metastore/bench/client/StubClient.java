package io.metastore.bench.client;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The client on the generated stubs of {@code metastore-api}. */
public final class StubClient implements Client {
    /** Deleting many more keys in one request would delay the server's other clients. */
    private static final int KEYS_PER_DELETE = 5_000;

    private final ManagedChannel channel;
    private final Connection.@Nullable Login login;
    /** Indexed by watch ID, less 1. */
    private final List<Watch> watches = new CopyOnWriteArrayList<>();

    private volatile Channel authenticated;
    private @Nullable StreamObserver<WatchRequest> watchStream;

    private record Watch(Listener listener, CompletableFuture<Void> created) {}

    public StubClient(Connection connection, int member) {
        URI url = connection.members().get(member);
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(url.getHost(), url.getPort())
                .directExecutor()
                .disableRetry()
                .maxInboundMessageSize(Integer.MAX_VALUE);
        channel = (connection.tls() == null ? builder.usePlaintext() : builder.sslContext(connection.tls())).build();
        login = connection.login();
        authenticated = channel;
        try {
            logIn(channel);
        } catch (RuntimeException e) {
            channel.shutdownNow();
            throw e;
        }
    }

    /** Does nothing if another thread has replaced the expired token. */
    private synchronized void logIn(Channel expired) {
        if (login == null || !authenticated.equals(expired)) {
            return;
        }
        String token = AuthGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT)
                .authenticate(AuthenticateRequest.newBuilder()
                        .setName(login.user())
                        .setPassword(login.password())
                        .build())
                .getToken();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        authenticated = ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private <T> T call(Function<KVGrpc.KVBlockingStub, T> call) {
        Channel used = authenticated;
        try {
            return call.apply(KVGrpc.newBlockingStub(used).withDeadlineAfter(TIMEOUT));
        } catch (StatusRuntimeException e) {
            if (login == null || e.getStatus().getCode() != Status.Code.UNAUTHENTICATED) {
                throw e;
            }
            logIn(used);
            return call.apply(KVGrpc.newBlockingStub(authenticated).withDeadlineAfter(TIMEOUT));
        }
    }

    @Override
    public long put(String key, String value) {
        return call(kv -> kv.put(Requests.put(copyFromUtf8(key), copyFromUtf8(value))))
                .getHeader()
                .getRevision();
    }

    @Override
    public @Nullable Entry get(String key) {
        RangeResponse response = call(kv -> kv.range(Requests.get(copyFromUtf8(key))));
        return response.getKvsCount() == 0 ? null : entry(response.getKvs(0));
    }

    private static Entry entry(KeyValue kv) {
        return new Entry(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8());
    }

    @Override
    public void delete(String key) {
        var _ = call(kv -> kv.deleteRange(Requests.delete(copyFromUtf8(key))));
    }

    @Override
    public List<Entry> range(String prefix, int limit) {
        return call(kv -> kv.range(Requests.directory(prefix, limit))).getKvsList().stream()
                .map(StubClient::entry)
                .toList();
    }

    @Override
    public boolean create(String key, String value) {
        return call(kv -> kv.txn(Requests.create(copyFromUtf8(key), copyFromUtf8(value))))
                .getSucceeded();
    }

    @Override
    public void compact(long revision) {
        var _ = call(kv -> kv.compact(Requests.compact(revision)));
    }

    /** Deletes all keys with a prefix that ends in a slash, and returns the revision afterwards. */
    public long deletePrefix(String prefix) {
        RangeRequest page = Requests.directory(prefix, KEYS_PER_DELETE).toBuilder()
                .setKeysOnly(true)
                .build();
        while (true) {
            RangeResponse found = call(kv -> kv.range(page));
            if (found.getKvsCount() == 0) {
                return found.getHeader().getRevision();
            }
            DeleteRangeRequest delete = DeleteRangeRequest.newBuilder()
                    .setKey(page.getKey())
                    .setRangeEnd(found.getKvsList().getLast().getKey().concat(ByteString.copyFrom(new byte[1])))
                    .build();
            var _ = call(kv -> kv.deleteRange(delete));
        }
    }

    /** All watches share one stream, as in etcd's own client. */
    @Override
    public synchronized void watch(String prefix, Listener listener) {
        if (watchStream == null) {
            watchStream = WatchGrpc.newStub(authenticated).watch(new WatchResponses());
        }
        Watch watch = new Watch(listener, new CompletableFuture<>());
        watches.add(watch);
        RangeRequest range = Requests.directory(prefix, 0);
        watchStream.onNext(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setWatchId(watches.size())
                        .setKey(range.getKey())
                        .setRangeEnd(range.getRangeEnd()))
                .build());
        watch.created().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    private final class WatchResponses implements StreamObserver<WatchResponse> {
        @Override
        public void onNext(WatchResponse response) {
            if (response.getCanceled()) {
                onError(new IllegalStateException("the server canceled a watch: " + response.getCancelReason()));
                return;
            }
            Watch watch = watches.get((int) response.getWatchId() - 1);
            if (response.getCreated()) {
                watch.created().complete(null);
            }
            response.getEventsList()
                    .forEach(event -> watch.listener().onPut(event.getKv().getModRevision(), entry(event.getKv())));
        }

        @Override
        public void onError(Throwable cause) {
            for (Watch watch : watches) {
                watch.created().completeExceptionally(cause);
                watch.listener().onFailure(cause);
            }
        }

        @Override
        public void onCompleted() {
            onError(new IllegalStateException("the server closed the watch stream"));
        }
    }
}
