package io.metastore.embedded.internal;

import com.google.common.collect.Comparators;
import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.embedded.internal.tracing.TracingRouter;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Router;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends requests and converts their failures. Its futures complete on internal threads, which must never run application code. */
record Rpc(
        ClientRuntime runtime,
        Invoker invoker,
        Namespace namespace,
        WatchGroups watches,
        LeaseRenewer renewer,
        CommitMarkers markers,
        Revocations revocations) {
    /** A stream carries one token, so each login has its own streams. Views with another timeout or namespace share them. */
    static Rpc of(ClientRuntime runtime, Invoker invoker) {
        Invoker streams = invoker.withTimeout(Comparators.max(invoker.timeout(), ClientRuntime.DEFAULT_TIMEOUT));
        return new Rpc(
                runtime,
                invoker,
                Namespace.NONE,
                new WatchGroups(runtime, streams),
                new LeaseRenewer(runtime, streams, System::nanoTime),
                new CommitMarkers(),
                new Revocations(runtime.timer()));
    }

    <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
        CompletableFuture<R> result = new CompletableFuture<>();
        if (request instanceof LeaseRevokeRequest ? runtime.isStopped() : runtime.isClosed()) {
            result.completeExceptionally(ClientRuntime.closedError());
            return result;
        }
        inTrace().invoker.call(method, request).whenComplete((response, failure) -> {
            if (failure == null) {
                result.complete(response);
            } else {
                result.completeExceptionally(Errors.of(CallException.from(failure), request));
            }
        });
        CallerThread.clean();
        return result;
    }

    /** Keeps all later calls in one trace: that of the calling thread, unless this view has one already. */
    Rpc inTrace() {
        return invoker.router() instanceof TracingRouter router && router.trace() == null
                ? withRouter(router.boundToCaller())
                : this;
    }

    /** Undoes {@link #inTrace}, for an object that outlives the operation that created it. */
    Rpc outsideTrace() {
        return invoker.router() instanceof TracingRouter router
                ? withRouter(new TracingRouter(router.local(), null))
                : this;
    }

    private Rpc withRouter(Router router) {
        return new Rpc(runtime, invoker.withRouter(router), namespace, watches, renewer, markers, revocations);
    }

    Duration timeout() {
        return invoker.timeout();
    }

    Rpc withTimeout(Duration timeout) {
        return new Rpc(runtime, invoker.withTimeout(timeout), namespace, watches, renewer, markers, revocations);
    }

    Rpc in(Namespace other) {
        return new Rpc(runtime, invoker, other, watches, renewer, markers, revocations);
    }

    /** Locks and revocations must not wait for a burst of other calls. */
    Rpc urgent() {
        return new Rpc(runtime, invoker.urgent(), namespace, watches, renewer, markers, revocations);
    }

    /** See {@link Invoker#repeatable}. */
    Rpc repeatable() {
        return new Rpc(runtime, invoker.repeatable(), namespace, watches, renewer, markers, revocations);
    }
}
