package io.metastore.server.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterLimitsTest {
    private static final Optional<MemberHeap> DOWN = Optional.empty();
    private static final List<String> URLS = List.of("http://peer:2380");

    private final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);

    @TempDir
    Path dir;

    @AfterEach
    void close() {
        state.close();
    }

    private void addPeer(List<String> clientUrls) {
        state.apply(new Command.FoundCluster(List.of(new Member(7, "peer", URLS, clientUrls, false))), 1, 1);
        state.commit(1, 1);
    }

    private ClusterLimits restart(Optional<MemberHeap> report) {
        ClusterLimits limits = new ClusterLimits(
                state,
                1,
                new MemberHeap(1 << 20, 0),
                new PeerHeapFile(dir.resolve("heaps"), Runnable::run),
                peer -> CompletableFuture.completedFuture(report));
        limits.tick();
        return limits;
    }

    @Test
    void peerCountsAsAnOldReleaseUntilItReportsItsLimits() {
        addPeer(URLS);
        assertThat(restart(DOWN).isUpgrading()).isTrue();
        assertThat(restart(Optional.of(new MemberHeap(7000, 0))).isUpgrading()).isFalse();
        assertThat(restart(DOWN).isUpgrading()).isFalse();
        assertThat(restart(DOWN).maxLeases()).isEqualTo(2);
        assertThat(restart(Optional.of(MemberHeap.OLD_RELEASE)).isUpgrading())
                .as("after a rollback")
                .isTrue();
    }

    @Test
    void inMemoryPeerLimitsTheDataUntilItChangesItsEngine() {
        addPeer(URLS);

        assertThat(restart(Optional.of(new MemberHeap(7000, 3000))).maxDataBytes())
                .hasValue(3000);
        assertThat(restart(DOWN).maxDataBytes()).hasValue(3000);
        assertThat(restart(Optional.of(new MemberHeap(7000, 0))).maxDataBytes()).isEmpty();
    }

    @Test
    void peerThatNeverServedSetsNoLimit() {
        addPeer(List.of());
        assertThat(restart(DOWN).isUpgrading()).isFalse();
    }

    @Test
    void corruptFileIsIgnored() throws IOException {
        addPeer(URLS);
        restart(Optional.of(new MemberHeap(7000, 0)));
        byte[] flipped = Files.readAllBytes(dir.resolve("heaps"));
        flipped[12] ^= 1;
        for (byte[] corrupt : List.of(flipped, new byte[0], new byte[19])) {
            Files.write(dir.resolve("heaps"), corrupt);
            assertThat(restart(DOWN).isUpgrading()).isTrue();
        }
    }
}
