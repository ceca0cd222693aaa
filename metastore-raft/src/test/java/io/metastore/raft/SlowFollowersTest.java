package io.metastore.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.raft.internal.runtime.PeerIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(90)
@Tag("long")
class SlowFollowersTest {
    private volatile Executor delivery = Runnable::run;

    @Test
    void leaderKeepsLeadershipWhenRoundTripsExceedHalfTheElectionTimeout(@TempDir Path dir) throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 3)) {
            group.electionTimeout = Duration.ofSeconds(2);
            group.transport = new Wiretap(group.network, call -> delivery.execute(call::passOn));
            group.startAll().awaitAgreement();
            long leader = group.awaitLeader();
            long term = group.node(leader).leadership().term();
            long follower = group.running().keySet().stream()
                    .filter(id -> id != leader)
                    .findAny()
                    .orElseThrow();
            RequestVoteRequest preVote = RequestVoteRequest.newBuilder()
                    .setGroupId("local")
                    .setServerId(PeerIds.of(follower).toString())
                    .setPeerId(PeerIds.of(leader).toString())
                    .setTerm(term + 1)
                    .setLastLogTerm(term)
                    .setLastLogIndex(Long.MAX_VALUE)
                    .setPreVote(true)
                    .build();

            CountDownLatch heartbeats = new CountDownLatch(10);
            delivery = call -> {
                heartbeats.countDown();
                CompletableFuture.delayedExecutor(1200, TimeUnit.MILLISECONDS).execute(call);
            };

            while (!heartbeats.await(50, TimeUnit.MILLISECONDS)) {
                assertThat(group.jraft(leader).isLeader()).isTrue();
                assertThat(((RequestVoteResponse) group.jraft(leader).handlePreVoteRequest(preVote)).getGranted())
                        .isFalse();
            }
            delivery = Runnable::run;
            assertThat(group.node(leader).leadership().term()).isEqualTo(term);
        }
    }

    @Test
    void electsLeaderWhenVotesTakeSeveralElectionTimeouts(@TempDir Path dir) throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 2)) {
            group.electionTimeout = Duration.ofMillis(200);
            group.transport = new Wiretap(group.network, call -> {
                if (!call.method().equals("RequestVote") || (call.from() == 1 && isPreVote(call.body()))) {
                    call.passOn();
                } else if (call.from() == 1) {
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(call::passOn);
                }
            });

            assertThat(group.startAll().awaitLeader()).isEqualTo(1);
        }
    }

    /** Only a repetition within the same term arrives, so that a new campaign cannot succeed in its place. */
    @Test
    void candidateRepeatsALostVoteRequest(@TempDir Path dir) throws Exception {
        Set<ByteString> seen = ConcurrentHashMap.newKeySet();
        try (LocalGroup group = new LocalGroup(dir, 2)) {
            group.electionTimeout = Duration.ofMillis(200);
            group.transport = new Wiretap(group.network, call -> {
                if (!call.method().equals("RequestVote")
                        || (call.from() == 1 && (isPreVote(call.body()) || !seen.add(call.body())))) {
                    call.passOn();
                }
            });

            assertThat(group.startAll().awaitLeader()).isEqualTo(1);
        }
    }

    private static boolean isPreVote(ByteString request) {
        try {
            return RequestVoteRequest.parseFrom(request).getPreVote();
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
