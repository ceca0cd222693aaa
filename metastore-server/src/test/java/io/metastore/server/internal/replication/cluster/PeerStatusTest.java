package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.MemberProfile;
import io.metastore.raft.PeerTransport;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class PeerStatusTest {
    private final List<Object> responses = new ArrayList<>();
    private long appliedIndex;

    @Test
    void readsTheStatusOnTheExecutor() {
        List<Runnable> queued = new ArrayList<>();
        request(queued::add);
        appliedIndex = 7;
        queued.forEach(Runnable::run);

        assertThat(responses)
                .containsExactly("0000000000000007" + "4000000000000000" + "00".repeat(16) + "00000000" + "ffffffff"
                        + "0000000000000005" + "00000006" + "00000007");
    }

    @Test
    void reportsAFullQueue() {
        request(task -> {
            throw new RejectedExecutionException();
        });

        assertThat(responses).containsExactly(PeerException.Kind.BUSY);
    }

    @Test
    void candidacyFollowsTheLevels() {
        LevelRecord levels = LevelRecord.newBuilder()
                .addProfiles(MemberProfile.newBuilder().setMemberId(9))
                .build();
        PeerStatus.Report report = new PeerStatus.Report(1, 2, levels, new Candidacy(-3, Duration.ofSeconds(4), 2), 7);
        byte[] body = report.encode();

        assertThat(PeerStatus.Report.decode(body)).isEqualTo(report);
    }

    @Test
    void onlyAPeerThatStillRunsABuildOfLevel4StopsTheStart() throws Exception {
        byte[] released = new PeerStatus.Report(
                        1, 2, LevelRecord.getDefaultInstance(), new Candidacy(0, Duration.ZERO, 2), 5)
                .encode();
        byte[] older = Arrays.copyOf(released, released.length - Integer.BYTES);

        assertThatThrownBy(() -> startBeside(4, Optional.of(older))).hasMessageContaining("stop all members");
        startBeside(4, Optional.of(released));
        startBeside(4, Optional.empty());
        assertThat(responses).as("requested peers").containsExactly(2L, 2L, 2L);

        startBeside(5, Optional.of(released));
        assertThat(responses).as("requested peers").hasSize(3);
    }

    private void startBeside(int storedLevel, Optional<byte[]> status) throws Exception {
        LevelRecord.Builder profiles = LevelRecord.newBuilder();
        List<Member> members = new ArrayList<>();
        for (long id = 1; id <= 2; id++) {
            members.add(new Member(id, "m" + id, List.of("http://m" + id), List.of(), false));
            profiles.addProfilesBuilder().setMemberId(id).setAcceptedLevel(storedLevel);
        }
        try (StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT)) {
            state.apply(new Command.FoundCluster(members), 1, 1);
            state.commit(1, 1);
            PeerStatus.requireSupportedPeers(state.members().levels().merge(profiles.build()), 1, (peer, timeout) -> {
                responses.add(peer);
                return CompletableFuture.completedFuture(status.map(PeerStatus.Report::decode));
            });
        }
    }

    private void request(Executor executor) {
        PeerStatus.handler(
                        () -> new PeerStatus.Report(
                                appliedIndex,
                                2,
                                LevelRecord.getDefaultInstance(),
                                new Candidacy(-1, Duration.ofNanos(5), 6),
                                7),
                        executor)
                .handle(1, new byte[0], new PeerTransport.Reply() {
                    @Override
                    public void answered(byte[] body) {
                        responses.add(HexFormat.of().formatHex(body));
                    }

                    @Override
                    public void failed(Exception cause) {
                        responses.add(((PeerException) cause).kind());
                    }
                });
    }
}
