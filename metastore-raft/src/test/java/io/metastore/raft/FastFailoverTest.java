package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.rpc.RpcRequests;
import io.metastore.raft.internal.runtime.PeerIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The election timeout is an hour, so only a report that the leader is down can start an election. */
@Timeout(60)
@Tag("long")
class FastFailoverTest {
    private static final long LEADER = 1;

    private final AtomicInteger voteRequests = new AtomicInteger();
    private LocalGroup group;
    private Wiretap transport;

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        group = new LocalGroup(dir, 3);
        group.electionTimeout = Duration.ofHours(1);
        group.heartbeatInterval = Duration.ofMillis(500);
        transport = new Wiretap(group.network, call -> {
            if (call.method().equals("RequestVote") && call.from() == 2 && call.to() == 3) {
                voteRequests.incrementAndGet();
            }
            call.passOn();
        });
        group.transport = transport;
        group.startAll();
        String leader = PeerIds.of(LEADER).toString();
        var campaign = RpcRequests.TimeoutNowRequest.newBuilder()
                .setGroupId("local")
                .setServerId(leader)
                .setPeerId(leader)
                .setTerm(0);
        transport
                .services
                .get(LEADER)
                .handle("test", "TimeoutNow", campaign.build().toByteArray(), PeerTransport.Reply.NONE);
        group.awaitAgreement();
    }

    @AfterEach
    void close() {
        group.close();
        assertThat(group.fatal).isEmpty();
    }

    private void reportLeaderDown(long to) {
        transport.services.get(to).memberDown(LEADER);
    }

    @Test
    void followerWithTheLongerLogTakesOverAndTheOldLeaderServesNoRead() throws Exception {
        group.network.cut((from, to) -> from == LEADER && to == 2);
        long sum = group.add(LEADER, 10);
        group.network.cut((from, to) -> from == LEADER || to == LEADER);

        eventually("a new leader", () -> {
            reportLeaderDown(2);
            reportLeaderDown(3);
            return group.node(3).leadership().ready();
        });

        assertThat(group.add(3, 5)).isEqualTo(sum + 5);
        assertThat(group.node(LEADER).leadership().self()).isTrue();
        assertThatThrownBy(group.read(LEADER)::get).hasMessageContaining("no quorum");
        assertThat(group.read(2).get()).isEqualTo(sum + 5);
    }

    @Test
    void oneBrokenLinkDoesNotDeposeTheLeader() throws Exception {
        Leadership before = group.node(LEADER).leadership();
        group.network.cut((from, to) -> from + to == LEADER + 2);

        eventually("two pre-votes", () -> {
            reportLeaderDown(2);
            return voteRequests.get() >= 2;
        });

        group.network.cut((from, to) -> false);
        group.awaitAgreement();
        assertThat(group.node(LEADER).leadership()).isEqualTo(before);
    }
}
