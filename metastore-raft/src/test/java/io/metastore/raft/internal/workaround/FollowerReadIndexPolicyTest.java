package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import io.metastore.raft.CommittedEntry;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.LocalGroup;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftException;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.Wiretap;
import io.metastore.raft.internal.runtime.PeerIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests follower reads just after the leader's heartbeats start being dropped, when jraft's leader lease would still
 * allow every read.
 */
@Timeout(90)
@Tag("long")
class FollowerReadIndexPolicyTest {

    @TempDir
    Path dir;

    private LocalGroup group;
    private long leader;
    private long follower;
    private volatile boolean heartbeatsAreLost;
    private final AtomicInteger readIndexRequests = new AtomicInteger();
    private final Map<Long, CompletableFuture<Void>> resumeApply = new ConcurrentHashMap<>();

    private void start(int members) throws Exception {
        group = new LocalGroup(dir, members);
        group.electionTimeout = Duration.ofSeconds(2);
        LongStream.rangeClosed(1, members).forEach(id -> group.run(id, heldOnRequest(id)));
        group.transport = new Wiretap(group.network, call -> {
            if (call.method().equals("ReadIndex")) {
                readIndexRequests.incrementAndGet();
            }
            if (!heartbeatsAreLost || !call.method().equals("AppendEntries")) {
                call.passOn();
            }
        });
        group.startAll().awaitAgreement();
        leader = group.awaitLeader();
        follower = group.awaitFollower();
    }

    private CounterMachine heldOnRequest(long id) {
        return new CounterMachine() {
            @Override
            public void apply(List<CommittedEntry> batch) {
                super.apply(batch);
                resumeApply
                        .getOrDefault(id, CompletableFuture.completedFuture(null))
                        .join();
            }
        };
    }

    @AfterEach
    void close() {
        resumeApply.values().forEach(held -> held.complete(null));
        group.close();
        assertThat(group.fatal).isEmpty();
    }

    @Test
    void leaderAndFollowerAreAQuorumOfThreeVoters() throws Exception {
        start(3);
        heartbeatsAreLost = true;

        assertThat(group.read(follower).get(10, TimeUnit.SECONDS))
                .isEqualTo(group.machine(leader).sum());
        assertIsRefused(leader);
    }

    @Test
    void followerReadDoesNotWaitForAnUncommittedEntry() throws Exception {
        start(3);
        long committed = group.node(leader).lastLogIndex();
        heartbeatsAreLost = true;
        group.node(leader).propose(new CounterMachine.Add(1));
        LocalGroup.eventually("an entry in the log", () -> group.node(leader).lastLogIndex() > committed);

        assertThat(group.read(follower).get(10, TimeUnit.SECONDS))
                .isEqualTo(group.machine(leader).sum());
    }

    @Test
    void leaderAndFollowerAreNotAQuorumOfFourVoters() throws Exception {
        start(4);
        heartbeatsAreLost = true;

        assertIsRefused(follower);
    }

    @Test
    void learnerDoesNotCountTowardsTheQuorum() throws Exception {
        start(3);
        Set<Long> voters = Set.of(leader, third());
        group.node(leader).changeMembers(new RaftMembers(voters, Set.of())).get();
        group.node(leader)
                .changeMembers(new RaftMembers(voters, Set.of(follower)))
                .get();
        group.awaitAgreement();
        heartbeatsAreLost = true;

        assertIsRefused(follower);
        assertThat(readIndexRequests).hasPositiveValue();
    }

    /** Safety depends on this, because a ReadIndex request does not carry the follower's term. */
    @Test
    void followerThatVotedInALaterTermSendsNoReadIndexToTheOldLeader() throws Exception {
        start(3);
        long term = group.node(leader).leadership().term();
        resumeApply.put(follower, new CompletableFuture<>());
        group.awaitAgreement();
        heartbeatsAreLost = true;

        vote(term + 1);

        assertThat(group.node(follower).leadership().leaderMemberId())
                .as("the blocked apply thread has not seen the leader change")
                .isEqualTo(leader);
        assertIsRefused(follower);
        assertThat(readIndexRequests).hasValue(0);
    }

    private void vote(long term) throws Exception {
        RequestVoteRequest request = RequestVoteRequest.newBuilder()
                .setGroupId(group.config(follower).group())
                .setServerId(PeerIds.of(third()).toString())
                .setPeerId(PeerIds.of(follower).toString())
                .setTerm(term)
                .setLastLogTerm(term - 1)
                .setLastLogIndex(group.node(leader).lastLogIndex())
                .setPreVote(false)
                .build();
        CompletableFuture<byte[]> responseFuture = new CompletableFuture<>();
        try (PeerTransport.Client candidate = group.network.connect(third())) {
            candidate.call(follower, "RequestVote", request.toByteArray(), 10_000, new PeerTransport.Reply() {
                @Override
                public void answered(byte[] body) {
                    responseFuture.complete(body);
                }

                @Override
                public void failed(Exception why) {
                    responseFuture.completeExceptionally(why);
                }
            });
            assertThat(RequestVoteResponse.parseFrom(responseFuture.get()).getGranted())
                    .isTrue();
        }
    }

    private long third() {
        return 1 + 2 + 3 - leader - follower;
    }

    private void assertIsRefused(long member) {
        assertThatThrownBy(() -> group.read(member).get(10, TimeUnit.SECONDS))
                .cause()
                .isInstanceOf(RaftException.Refused.class);
    }
}
