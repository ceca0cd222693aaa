package io.metastore.embedded.simulation;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Idempotence;
import io.metastore.internal.remote.Route;
import io.metastore.internal.remote.Router;
import io.metastore.server.config.Listener;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * The worst proxy between clients and a store. By a seed, it drops, delays, reorders and duplicates requests, and returns any error
 * while a copy is still in flight. Streams bypass it. Thread-safe.
 */
final class FaultyNetwork {
    private static final List<Status> TRANSIENT = List.of(
            Status.UNAVAILABLE.withDescription("upstream connect error"),
            EtcdError.NO_LEADER.status(),
            EtcdError.TIMEOUT.status(),
            EtcdError.TOO_MANY_REQUESTS.status());

    /** Each can be the response to one copy of a request, although another copy is applied. */
    private static final List<Status> FINAL = List.of(
            EtcdError.NO_SPACE.status(),
            EtcdError.PERMISSION_DENIED.status(),
            EtcdError.REQUEST_TOO_LARGE.status(),
            EtcdError.LEASE_NOT_FOUND.status(),
            EtcdError.COMPACTED.status(),
            Status.UNKNOWN);

    /** Applies one copy of a request, and returns the response or throws a gRPC error. */
    interface Store {
        Object handle(MethodDescriptor<?, ?> method, Object request);
    }

    private final Random random;
    private final int errorPercent;
    private final Store store;
    private final Runnable meanwhile;
    private final List<Supplier<Object>> delayed = new ArrayList<>();
    private volatile boolean healed;
    private volatile boolean disconnected;
    private volatile int finalErrors;
    private volatile int drops;

    /**
     * @param errorPercent how many of the disturbed requests fail although a copy has a response
     * @param meanwhile runs while a client waits for a response, and so pauses that client
     */
    FaultyNetwork(Random random, int errorPercent, Store store, Runnable meanwhile) {
        this.random = random;
        this.errorPercent = errorPercent;
        this.store = store;
        this.meanwhile = meanwhile;
    }

    /** Returns a remote client. It can open streams only if there is a channel for them. */
    MetaStoreClient connect(ClientRuntime runtime, Channel streams) {
        Channel channel = new Channel() {
            @Override
            public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
                return method.getType() == MethodDescriptor.MethodType.UNARY
                        ? new Call<>(method, options)
                        : streams.newCall(method, options);
            }

            @Override
            public String authority() {
                return "simulated";
            }
        };
        return Clients.inProcess(runtime, new Router() {
            @Override
            public Route route() {
                if (disconnected) {
                    throw CallException.unavailable("connection refused", CallException.Stage.NOT_SENT);
                }
                return () -> channel;
            }

            @Override
            public boolean isRemote() {
                return true;
            }
        });
    }

    /** Counts the injected errors that no retry cures. */
    int finalErrors() {
        return finalErrors;
    }

    /** Stops the faults, and delivers all copies that are still in flight. */
    void heal() {
        healed = true;
        while (deliverDelayedCopy()) {}
    }

    void resumeFaults() {
        healed = false;
    }

    void disconnect() {
        disconnected = true;
    }

    synchronized void dropCopiesInFlight() {
        drops++;
        delayed.clear();
    }

    private Object transmit(MethodDescriptor<?, ?> method, Object request) {
        Supplier<Object> copy = () -> {
            try {
                return store.handle(method, request);
            } catch (StatusRuntimeException refused) {
                return refused.getStatus();
            }
        };
        // A client revokes leases in the background, where using the seed would make a run unrepeatable.
        if (healed || request instanceof LeaseRevokeRequest) {
            return copy.get();
        }
        boolean writes = !Idempotence.holdsFor(request);
        interleave();
        if (!chance(writes ? 60 : 5)) {
            return copy.get();
        }
        List<Object> responses = new ArrayList<>();
        int dropsBefore = drops;
        for (int copies = chance(errorPercent) ? 0 : 1 + random.nextInt(2);
                copies > 0 && drops == dropsBefore;
                copies--) {
            responses.add(copy.get());
            interleave();
        }
        if (writes && drops == dropsBefore && chance(60)) {
            synchronized (this) {
                delayed.add(copy);
            }
        }
        return responses.isEmpty() || chance(errorPercent) ? error() : pick(responses);
    }

    private void interleave() {
        meanwhile.run();
        if (chance(25)) {
            deliverDelayedCopy();
        }
    }

    private boolean deliverDelayedCopy() {
        Supplier<Object> copy;
        synchronized (this) {
            if (delayed.isEmpty()) {
                return false;
            }
            copy = delayed.remove(random.nextInt(delayed.size()));
        }
        var unused = copy.get();
        return true;
    }

    private synchronized Status error() {
        if (chance(80)) {
            return pick(TRANSIENT);
        }
        finalErrors++;
        return pick(FINAL);
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Completes on the caller's thread. */
    private final class Call<Q, R> extends ClientCall<Q, R> {
        private final MethodDescriptor<Q, R> method;
        private final CallOptions options;
        private Listener<R> listener;
        private Q request;

        Call(MethodDescriptor<Q, R> method, CallOptions options) {
            this.method = method;
            this.options = options;
        }

        @Override
        public void start(Listener<R> listener, Metadata headers) {
            this.listener = listener;
            options.getStreamTracerFactories()
                    .forEach(factory -> factory.newClientStreamTracer(
                                    ClientStreamTracer.StreamInfo.newBuilder().build(), headers)
                            .streamCreated(Attributes.EMPTY, headers));
        }

        @Override
        public void sendMessage(Q message) {
            request = message;
        }

        @Override
        @SuppressWarnings("unchecked") // the store returns the method's response type
        public void halfClose() {
            Object response = transmit(method, request);
            if (!(response instanceof Status)) {
                listener.onMessage((R) response);
            }
            listener.onClose(response instanceof Status error ? error : Status.OK, new Metadata());
        }

        @Override
        public void request(int messages) {}

        @Override
        public void cancel(String message, Throwable cause) {}
    }
}
