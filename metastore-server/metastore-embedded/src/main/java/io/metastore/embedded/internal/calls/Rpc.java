package io.metastore.embedded.internal.calls;

import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.embedded.internal.tracing.TracingRouter;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Router;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Sends requests and converts their failures. Its futures complete on internal threads, which must never run application code. */
public record Rpc(ClientRuntime runtime, Invoker invoker) {
    public <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, failure -> {});
    }

    /** Also passes a failure to {@code onFailure}, before it is converted. */
    public <Q, R> CompletableFuture<R> call(
            MethodDescriptor<Q, R> method, Q request, Consumer<CallException> onFailure) {
        CompletableFuture<R> result = new CompletableFuture<>();
        if (request instanceof LeaseRevokeRequest ? runtime.isStopped() : runtime.isClosed()) {
            result.completeExceptionally(ClientRuntime.closedError());
            return result;
        }
        inTrace().invoker.call(method, request).whenComplete((response, failure) -> {
            if (failure == null) {
                result.complete(response);
            } else {
                CallException cause = CallException.from(failure);
                onFailure.accept(cause);
                result.completeExceptionally(Errors.of(cause, request));
            }
        });
        CallerThread.clean();
        return result;
    }

    /** Keeps all later calls in one trace: that of the calling thread, unless this view has one already. */
    public Rpc inTrace() {
        return invoker.router() instanceof TracingRouter router && router.trace() == null
                ? withRouter(router.boundToCaller())
                : this;
    }

    /** Undoes {@link #inTrace}, for an object that outlives the operation that created it. */
    public Rpc outsideTrace() {
        return invoker.router() instanceof TracingRouter router
                ? withRouter(new TracingRouter(router.local(), null))
                : this;
    }

    private Rpc withRouter(Router router) {
        return new Rpc(runtime, invoker.withRouter(router));
    }

    public Duration timeout() {
        return invoker.timeout();
    }

    public Rpc withTimeout(Duration timeout) {
        return new Rpc(runtime, invoker.withTimeout(timeout));
    }

    /** Locks and revocations must not wait for a burst of other calls. */
    public Rpc urgent() {
        return new Rpc(runtime, invoker.urgent());
    }

    /** See {@link Invoker#repeatable}. */
    public Rpc repeatable() {
        return new Rpc(runtime, invoker.repeatable());
    }
}
