package io.metastore.server.process;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** A blocking client that never retries. It is also a channel, so other stubs can use its connection and deadline. */
public final class TestClient extends Channel {
    private final Channel channel;
    private final UnaryOperator<CallOptions> options;

    private TestClient(Channel channel, UnaryOperator<CallOptions> options) {
        this.channel = channel;
        this.options = options;
    }

    /** Calls have no deadline. */
    public static TestClient of(Channel channel) {
        return new TestClient(channel, UnaryOperator.identity());
    }

    /** Each call has its own connection, which needs no closing, and a deadline of 30 s. */
    public static TestClient of(ProcessMember member) {
        return of(new ConnectionPerCall(member::channel)).within(Duration.ofSeconds(30));
    }

    /** Sets the deadline of each call, unless its stub has one. */
    public TestClient within(Duration timeout) {
        return new TestClient(
                channel, call -> options.apply(call.getDeadline() == null ? call.withDeadlineAfter(timeout) : call));
    }

    public TestClient within(int seconds) {
        return within(Duration.ofSeconds(seconds));
    }

    /** Calls wait for a connection instead of failing. */
    public TestClient waitingForReady() {
        return new TestClient(channel, call -> options.apply(call.withWaitForReady()));
    }

    public KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(this);
    }

    public LeaseGrpc.LeaseBlockingStub leases() {
        return LeaseGrpc.newBlockingStub(this);
    }

    public ClusterGrpc.ClusterBlockingStub cluster() {
        return ClusterGrpc.newBlockingStub(this);
    }

    public MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
        return MaintenanceGrpc.newBlockingStub(this);
    }

    /** Returns the revision, as the other puts do. */
    public long put(String key) {
        return put(key, "");
    }

    public long put(String key, String value) {
        return kv().put(Requests.put(key, value)).getHeader().getRevision();
    }

    public long put(String key, byte[] value) {
        return kv().put(Requests.put(key, value)).getHeader().getRevision();
    }

    public RangeResponse get(String key) {
        return kv().range(Requests.get(key));
    }

    /** Fails if the key is absent. */
    public String value(String key) {
        return get(key).getKvs(0).getValue().toStringUtf8();
    }

    public RangeResponse range(String key, String end) {
        return kv().range(Requests.range(key, end));
    }

    /** Returns the lease's ID, which the server chooses if {@code id} is 0. */
    public long grant(long id, long ttl) {
        return leases().leaseGrant(Requests.grant(id, ttl)).getID();
    }

    public List<Member> members() {
        return cluster().memberList(MemberListRequest.getDefaultInstance()).getMembersList();
    }

    public StatusResponse status() {
        return maintenance().status(StatusRequest.getDefaultInstance());
    }

    public boolean leads() {
        StatusResponse status = status();
        return status.getLeader() == status.getHeader().getMemberId();
    }

    public HashKVResponse hash() {
        return maintenance().hashKV(HashKVRequest.getDefaultInstance());
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions call) {
        return channel.newCall(method, options.apply(call));
    }

    @Override
    public String authority() {
        return channel.authority();
    }

    private static final class ConnectionPerCall extends Channel {
        private final Supplier<ManagedChannel> connect;

        ConnectionPerCall(Supplier<ManagedChannel> connect) {
            this.connect = connect;
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            ManagedChannel connection = connect.get();
            return new SimpleForwardingClientCall<>(connection.newCall(method, options)) {
                @Override
                public void start(Listener<R> responses, Metadata headers) {
                    super.start(
                            new SimpleForwardingClientCallListener<>(responses) {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    connection.shutdownNow();
                                    super.onClose(status, trailers);
                                }
                            },
                            headers);
                }
            };
        }

        @Override
        public String authority() {
            return "127.0.0.1";
        }
    }
}
