package io.metastore.server.process.procedures;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.AbstractStub;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Requests;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A connection to one host's client port. Each membership change can be repeated after a timeout. */
final class HostClient implements AutoCloseable {
    private static final int CALL_SECONDS = 5;
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    private final ManagedChannel channel;

    HostClient(Host host) {
        channel = host.process().channel();
    }

    /** Returns the ID of the member that has responded. */
    long put(String key) {
        PutRequest put = Requests.put(key);
        return timed(KVGrpc.newBlockingStub(channel)).put(put).getHeader().getMemberId();
    }

    /** Returns all keys from a linearizable read. */
    List<String> keys() {
        RangeRequest all = Requests.range(ALL_KEYS, ALL_KEYS);
        return timed(KVGrpc.newBlockingStub(channel)).range(all).getKvsList().stream()
                .map(pair -> pair.getKey().toStringUtf8())
                .toList();
    }

    /** Returns the member's own view, which needs no quorum. */
    List<Member> members() {
        return cluster().memberList(MemberListRequest.getDefaultInstance()).getMembersList();
    }

    /** Returns the new member's ID. */
    long add(String peerUrl, boolean learner) {
        MemberAddRequest add = Requests.addMember(peerUrl, learner);
        return members().stream()
                .filter(member -> member.getPeerURLsList().contains(peerUrl)
                        && member.getName().isEmpty())
                .findAny()
                .orElseGet(() -> cluster().memberAdd(add).getMember())
                .getID();
    }

    void promote(long id) {
        if (members().stream().noneMatch(member -> member.getID() == id && !member.getIsLearner())) {
            cluster().memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
        }
    }

    void update(long id, String peerUrl) {
        if (members().stream()
                .noneMatch(member ->
                        member.getID() == id && member.getPeerURLsList().equals(List.of(peerUrl)))) {
            cluster().memberUpdate(Requests.updateMember(id, peerUrl));
        }
    }

    void remove(long id) {
        if (members().stream().anyMatch(member -> member.getID() == id)) {
            cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
        }
    }

    private ClusterGrpc.ClusterBlockingStub cluster() {
        return timed(ClusterGrpc.newBlockingStub(channel));
    }

    private static <S extends AbstractStub<S>> S timed(S stub) {
        return stub.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
