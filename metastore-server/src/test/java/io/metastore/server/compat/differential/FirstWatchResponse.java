package io.metastore.server.compat.differential;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Captures a server's first response to a watch create request, and discards the watch. */
final class FirstWatchResponse extends ClientCall.Listener<WatchResponse> {
    private final CompletableFuture<RpcResult> result = new CompletableFuture<>();

    private FirstWatchResponse() {}

    /** An empty token makes the call unauthenticated. */
    static RpcResult of(Channel channel, WatchCreateRequest request, String token) {
        FirstWatchResponse response = new FirstWatchResponse();
        ClientCall<WatchRequest, WatchResponse> call = channel.newCall(
                WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS));
        Metadata headers = new Metadata();
        if (!token.isEmpty()) {
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        }
        call.start(response, headers);
        call.request(1);
        call.sendMessage(WatchRequest.newBuilder().setCreateRequest(request).build());
        RpcResult result = response.result.join();
        call.cancel("seen", null);
        return result;
    }

    @Override
    public void onMessage(WatchResponse message) {
        result.complete(RpcResult.of(List.of(message), Status.OK));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        result.complete(RpcResult.of(List.<Message>of(), status));
    }
}
