package io.metastore.server.internal.features.standby.source;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberListResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.api.standby.StandbyStatusRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Headers;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Queries that describe the server at the source's address. */
public final class SourceInfo {
    /**
     * The server that has responded.
     *
     * @param history the hexadecimal ID of its history; null for etcd and a proxy
     */
    public record Responder(ResponseHeader header, @Nullable String history) {}

    private SourceInfo() {}

    /**
     * Checks the cluster ID before any password is sent. An error has no ID, but a watch responds with one even if it denies
     * access.
     */
    public static Responder requireSameCluster(Source source) {
        // The empty range is refused, so that no watcher remains.
        WatchRequest refused = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("b"))
                        .setRangeEnd(ByteString.copyFromUtf8("a")))
                .build();
        CompletableFuture<WatchResponse> first = new CompletableFuture<>();
        CompletableFuture<Metadata> headers = new CompletableFuture<>();
        ClientCall<WatchRequest, WatchResponse> call =
                source.invoker().router().route().channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata received) {
                        headers.complete(received);
                    }

                    @Override
                    public void onMessage(WatchResponse response) {
                        first.complete(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        first.completeExceptionally(new CallException(status, CallException.Stage.SENT));
                    }
                },
                new Metadata());
        try {
            call.sendMessage(refused);
            call.request(1);
            ResponseHeader header = source.checked(source.scope()
                    .within(source.invoker().timeout(), "identifying the source")
                    .await(first)
                    .getHeader());
            return new Responder(header, headers.getNow(new Metadata()).get(Headers.HISTORY));
        } finally {
            call.cancel("the source is identified", null);
        }
    }

    /** Whether the source lacks MetaStore's standby service. */
    public static boolean isEtcd(Source source) {
        try {
            source.call(StandbyGrpc.getStatusMethod(), StandbyStatusRequest.getDefaultInstance());
            return false;
        } catch (CallException failure) {
            if (failure.isTransient()) {
                throw failure;
            }
            return true;
        }
    }

    /** The default instance for etcd. */
    public static StandbyStatusResponse standbyStatus(Source source) {
        try {
            return source.call(StandbyGrpc.getStatusMethod(), StandbyStatusRequest.getDefaultInstance());
        } catch (CallException failure) {
            if (!failure.isForeign()) {
                throw failure;
            }
            return StandbyStatusResponse.getDefaultInstance();
        }
    }

    public static List<Member> members(Source source) {
        MemberListResponse list =
                source.call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
        source.checked(list.getHeader());
        return list.getMembersList();
    }

    public static long bytesInUse(Source source) {
        return source.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                .getDbSizeInUse();
    }
}
