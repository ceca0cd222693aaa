package io.metastore.server.process.faults;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * An operator's requests to one member, retried until they succeed. A membership change without a response may have been
 * applied, so each attempt reads the member list first.
 */
record AdminClient(ProcessMember endpoint) {
    private static final int TIMEOUT_SECONDS = 5;

    void addLearner(ProcessMember learner) {
        retry("add " + learner.memberName(), channel -> {
            if (find(channel, learner).isEmpty()) {
                cluster(channel).memberAdd(Requests.addMember(learner.peerUrl(), true));
            }
        });
    }

    void promote(ProcessMember learner) {
        retry("promote " + learner.memberName(), channel -> {
            Member member = find(channel, learner).orElseThrow();
            if (member.getIsLearner()) {
                cluster(channel)
                        .memberPromote(MemberPromoteRequest.newBuilder()
                                .setID(member.getID())
                                .build());
            }
        });
    }

    void remove(ProcessMember leaving) {
        retry(
                "remove " + leaving.memberName(),
                channel -> find(channel, leaving)
                        .ifPresent(member -> cluster(channel)
                                .memberRemove(MemberRemoveRequest.newBuilder()
                                        .setID(member.getID())
                                        .build())));
    }

    /** Returns once the member is a voter and has applied all committed entries. */
    void awaitLinearizableRead() {
        retry("list members", channel -> find(channel, endpoint));
    }

    /** Puts a key without recording the call. Use it only on clusters without a {@link ClusterLoad}. */
    void put(String key) {
        retry(
                "put " + key,
                channel -> KVGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .put(Requests.put(key)));
    }

    private void retry(String action, Consumer<Channel> attempt) {
        ManagedChannel channel = endpoint.channel();
        try {
            Eventually.answer(FaultContext.WORK_TIMEOUT, () -> {
                attempt.accept(channel);
                return true;
            });
        } catch (Exception failure) {
            throw new AssertionError("cannot %s at %s".formatted(action, endpoint.dataDir()), failure);
        } finally {
            channel.shutdownNow();
        }
    }

    private static Optional<Member> find(Channel channel, ProcessMember process) {
        MemberListRequest request =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        return cluster(channel).memberList(request).getMembersList().stream()
                .filter(member -> member.getPeerURLsList().contains(process.peerUrl()))
                .findFirst();
    }

    private static ClusterGrpc.ClusterBlockingStub cluster(Channel channel) {
        return ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
