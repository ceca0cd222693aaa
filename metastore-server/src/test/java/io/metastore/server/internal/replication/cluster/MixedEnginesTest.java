package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Requests;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
@Tag("long")
class MixedEnginesTest {
    @ParameterizedTest
    @CsvSource({"memory, rocksdb, memory.dump", "rocksdb, memory, CURRENT"})
    void followerInstallsAndRestartsFromASnapshotOfTheOtherEngine(
            String leaderEngine, String followerEngine, String leaderFile, @TempDir Path directory) throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, Map.of(Flag.STORAGE_ENGINE, leaderEngine))) {
            LocalMember leader = cluster.awaitLeader();
            for (int i = 0; i < 3; i++) {
                leader.put("k" + i);
                MaintenanceGrpc.newBlockingStub(leader.channel()).defragment(DefragmentRequest.getDefaultInstance());
            }
            leader.cluster().memberAdd(Requests.addMember(cluster.newPeerUrl("m2"), true));

            for (int start = 0; start < 2; start++) {
                LocalMember follower = cluster.join("m2", Map.of(Flag.STORAGE_ENGINE, followerEngine));
                assertThat(directory.resolve("m2/member/raft/snapshot"))
                        .isDirectoryRecursivelyContaining(file -> file.endsWith(leaderFile));
                assertThat(follower.hasLocally("k0")).isTrue();
                assertThat(follower.status().getHeader().getRevision()).isEqualTo(4);
                cluster.stop(follower);
            }
            assertThat(cluster.failures).isEmpty();
        }
    }
}
