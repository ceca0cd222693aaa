package io.metastore.server.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.storage.cluster.FeatureLevel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Starts this release on the directories of stopped three-member clusters at the feature levels below the minimum. */
@Tag("long")
@Timeout(120)
class FullStopUpgradeTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "a10d2fc2-cluster, 1, rocksdb",
        "a10d2fc2-cluster, 1, memory",
        "c8131157-cluster, 2, rocksdb",
        "bc863058-cluster, 3, rocksdb"
    })
    void keepsAllDataReachesTheCurrentLevelAndAcceptsWrites(String sample, int level, String engine) throws Exception {
        Archives.unpack(sample, directory);
        Map<Flag, String> flags = Map.of(Flag.STORAGE_ENGINE, engine, Flag.MEMORY_BUDGET, "134217728");
        try (LocalCluster cluster = new LocalCluster(directory, 0, flags)) {
            for (int member = 1; member <= 3; member++) {
                cluster.usePeerUrl("m" + member, "http://127.0.0.2:350" + level + member);
            }
            cluster.restart(List.of("m1", "m2", "m3"));

            for (LocalMember member : cluster.members()) {
                assertThat(Archives.state(member.channel())).isEqualTo(Archives.expected(sample));
                Eventually.answer(LocalCluster.BOUND, () -> assertUpgraded(member));
            }
            for (LocalMember member : cluster.members()) {
                member.put(member.name());
                assertThat(cluster.members()).allMatch(reader -> reader.has(member.name()));
            }
            assertThat(cluster.failures).isEmpty();
        }
    }

    private LocalMember assertUpgraded(LocalMember member) throws Exception {
        Path files = directory.resolve(member.name()).resolve("member");
        assertThat(member.get("/metrics"))
                .contains("\nmetastore_cluster_feature_level " + FeatureLevel.supported() + "\n");
        assertThat(files.resolve("identity")).content().startsWith("format=" + FeatureLevel.supported());
        assertThat(files.resolve("history"))
                .content()
                .startsWith("committed")
                .isEqualTo(Files.readString(directory.resolve("m1/member/history")));
        return member;
    }
}
