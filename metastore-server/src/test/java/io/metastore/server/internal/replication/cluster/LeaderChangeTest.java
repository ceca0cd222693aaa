package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.PutResponse;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The leader still receives requests and appends entries, but can no longer replicate them. */
@Timeout(90)
@Tag("long")
class LeaderChangeTest {
    private LocalCluster cluster;
    private LocalMember leader;
    private List<LocalMember> followers;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of(Flag.ELECTION_TIMEOUT, "1000"));
        leader = cluster.awaitLeader();
        followers =
                cluster.members().stream().filter(member -> member != leader).toList();
        // A write outlives its leader only once the member has applied that leader's profile.
        cluster.members().forEach(member -> member.has("any"));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void lostWritesOfFollowersAndOfTheDeposedLeaderAreAppliedOnce() throws Exception {
        muteLeader();
        List<Future<PutResponse>> writes = new ArrayList<>();
        cluster.members().forEach(member -> writes.add(put(member.channel(), member.name())));
        awaitSuccessor();
        control(leader).blockPeers(Set.of());

        for (Future<PutResponse> write : writes) {
            write.get();
        }
        for (LocalMember member : cluster.members()) {
            assertThat(versionOf(member.name())).isOne();
        }
    }

    @Test
    void lostWriteOfACallerThatHasLeftIsNotProposedAgain() throws Exception {
        muteLeader();
        Channel follower = followers.get(0).channel();
        Future<PutResponse> abandoned = put(follower, "abandoned");
        Future<PutResponse> awaited = put(follower, "awaited");
        abandoned.cancel(true);

        awaited.get();

        assertThat(versionOf("abandoned")).isZero();
    }

    /** One of the followers wins, and must serve the requests that it had forwarded. */
    @Test
    void leaseRequestsFollowTheLeader() throws Exception {
        long lease = TestClient.of(leader.channel()).grant(0, 600);
        muteLeader();
        var query = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        var queries = followers.stream()
                .map(member -> LeaseGrpc.newFutureStub(member.channel()).leaseTimeToLive(query))
                .toList();

        while (followers.stream().noneMatch(LocalMember::leads)) {
            var renewals =
                    followers.stream().map(member -> renew(member, lease)).toList();
            assertThat(renewals).map(CompletableFuture::join).containsOnly(600L);
        }

        for (var response : queries) {
            assertThat(response.get().getGrantedTTL()).isEqualTo(600);
        }
    }

    @Test
    void callThatRequiresALeaderWaitsForAnElectionButNotForAQuorum() throws Exception {
        Metadata headers = new Metadata();
        headers.put(CallChecks.HAS_LEADER, "true");
        LocalMember survivor = followers.get(0);
        Channel channel =
                ClientInterceptors.intercept(survivor.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));

        // The survivor stays connected to a quorum, but the election cannot end. The muted member cannot campaign,
        // and it refuses its vote, because it has an entry that the survivor lacks.
        cluster.stop(followers.get(1));
        muteLeader();
        Future<PutResponse> unreplicated = put(leader.channel(), "unreplicated");
        Eventually.await(
                LocalCluster.BOUND, () -> "an election", () -> control(survivor).leaderId() == 0);

        Future<PutResponse> write = put(channel, "key");
        // A serializable read passes the same check, and completes without a leader.
        KVGrpc.newBlockingStub(channel).range(Requests.get("key", true));
        assertThat(control(survivor).leaderId()).isZero();
        assertThat(write).isNotDone();

        control(leader).blockPeers(Set.of());
        write.get();
        assertThat(versionOf("key")).isOne();

        unreplicated.cancel(true);
        cluster.stop(leader);
        // The survivor may still be the leader for a moment.
        Eventually.answer(LocalCluster.BOUND, () -> {
            Throwable failure = catchThrowable(put(channel, "key")::get);
            return Optional.of(failure)
                    .filter(error -> error.getMessage().contains("no leader"))
                    .orElseThrow();
        });
    }

    private void muteLeader() {
        control(leader)
                .blockPeers(followers.stream()
                        .map(member -> URI.create(member.peerUrl()))
                        .collect(Collectors.toSet()));
    }

    private void awaitSuccessor() {
        Eventually.await(
                LocalCluster.BOUND,
                () -> "a new leader",
                () -> followers.stream().anyMatch(LocalMember::leads));
    }

    private static MemberControl control(LocalMember member) {
        return new MemberControl(member.server());
    }

    private static Future<PutResponse> put(Channel channel, String key) {
        return KVGrpc.newFutureStub(channel).put(Requests.put(key));
    }

    private long versionOf(String key) {
        var found = TestClient.of(followers.get(0).channel()).get(key);
        return found.getKvsCount() == 0 ? 0 : found.getKvs(0).getVersion();
    }

    private static CompletableFuture<Long> renew(LocalMember member, long lease) {
        CompletableFuture<Long> ttl = new CompletableFuture<>();
        var stream = LeaseGrpc.newStub(member.channel()).leaseKeepAlive(new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                ttl.complete(response.getTTL());
            }

            @Override
            public void onError(Throwable failure) {
                ttl.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        });
        stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        stream.onCompleted();
        return ttl;
    }
}
