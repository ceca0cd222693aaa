package io.metastore.server.internal.services.grpc.wire;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.internal.concurrent.Completions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * Answers the unary reads outside the KV service whose responses can be large. As for a range, a response keeps its reservation
 * until the client has taken it. A call that must wait for memory drops its response, and reads again afterwards.
 */
public record ReservedReads(ResponseBudget budget, ScheduledExecutorService timer) {

    /** Call it before the service's method returns, because gRPC accepts the handlers of a call only until then. */
    public <T extends MessageLite> void answer(StreamObserver<T> client, Supplier<CompletableFuture<T>> read) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        ServerCallStreamObserver<T> call = (ServerCallStreamObserver<T>) client;
        call.setOnCancelHandler(() -> ended.complete(null));
        call.setOnCloseHandler(() -> ended.complete(null));
        Context context = Context.current();
        var _ = read.get()
                .thenCompose(response -> {
                    int bytes = response.getSerializedSize();
                    if (bytes < ResponseBudget.LEAST_BYTES) {
                        return CompletableFuture.completedFuture(response);
                    }
                    CompletableFuture<Void> turn = reserve(bytes, ended);
                    return turn.isDone()
                            ? turn.thenApply(_ -> response)
                            : await(turn, bytes)
                                    .thenComposeAsync(_ -> read.get(), context.fixedContextExecutor(timer))
                                    .thenApply(again -> chargeGrowth(again, bytes, ended));
                })
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    private CompletableFuture<Void> reserve(int bytes, CompletableFuture<Void> ended) {
        CompletableFuture<Void> turn = budget.reserve(bytes);
        var _ = turn.thenRun(() -> ended.thenRun(() -> budget.give(bytes)));
        var _ = ended.thenRun(() -> turn.cancel(false));
        return turn;
    }

    private CompletableFuture<Void> await(CompletableFuture<Void> turn, int bytes) {
        return Completions.orTimeout(turn, ResponseBudget.MAX_WAIT, timer).exceptionally(_ -> {
            throw budget.refusal(bytes);
        });
    }

    /** A call waits only once. As for a range, a little growth needs no memory of its own. */
    private <T extends MessageLite> T chargeGrowth(T response, int reserved, CompletableFuture<Void> ended) {
        int growth = response.getSerializedSize() - reserved;
        if (growth >= Math.max(ResponseBudget.LEAST_BYTES, reserved / 8)) {
            if (!budget.take(growth)) {
                throw budget.refusal(growth);
            }
            var _ = ended.thenRun(() -> budget.give(growth));
        }
        return response;
    }
}
