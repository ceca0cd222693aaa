package io.metastore.embedded.internal;

import io.grpc.MethodDescriptor;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Invoker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends requests and converts their failures. Its futures complete on internal threads, which must never run application code. */
record Rpc(ClientRuntime runtime, Invoker invoker) {
    <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        CompletableFuture<R> result = new CompletableFuture<>();
        if (runtime.isClosed()) {
            result.completeExceptionally(ClientRuntime.closedError());
            return result;
        }
        invoker.call(method, request).whenComplete((response, failure) -> {
            if (failure == null) {
                result.complete(response);
            } else {
                result.completeExceptionally(Errors.of(CallException.from(failure), request));
            }
        });
        return result;
    }

    Duration timeout() {
        return invoker.timeout();
    }

    Rpc withTimeout(Duration timeout) {
        return new Rpc(runtime, invoker.withTimeout(timeout));
    }
}
