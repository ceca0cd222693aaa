package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.MemberProfile;
import io.metastore.raft.PeerTransport;
import io.metastore.server.internal.net.peer.PeerException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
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
