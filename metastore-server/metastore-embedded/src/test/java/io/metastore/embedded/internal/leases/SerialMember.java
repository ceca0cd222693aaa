package io.metastore.embedded.internal.leases;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.internal.remote.Route;
import io.metastore.server.config.Listener;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/** A member that, like an etcd follower, serves one renewal of each stream per round trip to its leader. */
final class SerialMember implements Route {
    private final int maxStreams;
    private final List<Call<?, ?>> streams = new ArrayList<>();
    private final Connection shared = new Connection();
    private long leases;
    private long ttl;
    private int repeatedRequests;

    SerialMember(int maxStreams) {
        this.maxStreams = maxStreams;
    }

    @Override
    public Channel channel() {
        return shared;
    }

    @Override
    public ManagedChannel openSpareChannel() {
        return new Connection();
    }

    synchronized void roundTrip(LongConsumer onRenewed) {
        for (Call<?, ?> stream : streams) {
            Long id = stream.queued.poll();
            if (id != null) {
                onRenewed.accept(id);
                stream.respond(LeaseKeepAliveResponse.newBuilder()
                        .setID(id)
                        .setTTL(ttl)
                        .build());
            }
        }
    }

    synchronized int openStreams() {
        return streams.size();
    }

    /** Counts the requests for a lease that already had one waiting on the same connection. */
    synchronized int repeatedRequests() {
        return repeatedRequests;
    }

    private synchronized void receive(Call<?, ?> call, Object request) {
        if (request instanceof LeaseGrantRequest grant) {
            ttl = grant.getTTL();
            call.respond(
                    LeaseGrantResponse.newBuilder().setID(++leases).setTTL(ttl).build());
            call.close(Status.OK);
        } else if (request instanceof LeaseKeepAliveRequest renewal && !call.closed) {
            if (!streams.contains(call)) {
                if (streams.size() == maxStreams) {
                    call.close(EtcdError.TOO_MANY_REQUESTS.status());
                    return;
                }
                streams.add(call);
            }
            if (streams.stream()
                    .anyMatch(other ->
                            other.connection.equals(call.connection) && other.queued.contains(renewal.getID()))) {
                repeatedRequests++;
            }
            call.queued.add(renewal.getID());
        }
    }

    private synchronized void remove(Call<?, ?> call) {
        streams.remove(call);
    }

    private final class Call<Q, R> extends ClientCall<Q, R> {
        private final Connection connection;
        private final Queue<Long> queued = new ArrayDeque<>();
        private Listener<R> listener;
        private boolean closed;

        Call(Connection connection) {
            this.connection = connection;
        }

        @SuppressWarnings("unchecked") // the response matches the request's type
        void respond(Object response) {
            listener.onMessage((R) response);
        }

        void close(Status status) {
            closed = true;
            listener.onClose(status, new Metadata());
        }

        @Override
        public void start(Listener<R> responses, Metadata headers) {
            listener = responses;
        }

        @Override
        public void sendMessage(Q request) {
            receive(this, request);
        }

        @Override
        public void cancel(String message, Throwable cause) {
            remove(this);
        }

        @Override
        public void request(int messages) {}

        @Override
        public void halfClose() {}
    }

    private final class Connection extends ManagedChannel {
        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new Call<>(this);
        }

        @Override
        public String authority() {
            return "member";
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return true;
        }
    }
}
