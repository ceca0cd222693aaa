package io.metastore.server.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.log.History;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.data.DataDirectory;
import io.metastore.server.data.ServiceFile;
import io.metastore.server.peer.ClusterIdentityClaim;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An original cluster meets a restore of older data. Times are seconds of service and of pauses, latest first. */
class PrecedenceTest {
    @ParameterizedTest(name = "original {0}, restore {1}: the original stays: {2}")
    @CsvSource({
        "9000,                600,        true",
        "1 60 9000,           600,        true", // restarted beside the restore
        "1 20 100 20 9000,    600,        true", // twice
        "1 60 9000,           100 2 600,  true", // both have restarted
        "1 700 9000,          600,        false", // restored while it was down
        "1 500 9000,          600,        false", // stopped soon after the restore
        "100 9000 90000,      1 10 8000,  false", // the replacement restarts after the original has returned
        "1 10 9000,           5,          false",
    })
    void clusterKeepsItsAgeUnlessItWasReplaced(String originalTimes, String restoreTimes, boolean originalStays)
            throws Exception {
        MembersResponse original = response("a", History.newBuilder().setId(1), originalTimes);
        MembersResponse restore = response("b", History.newBuilder().setId(2).setRestoredRevision(5), restoreTimes);

        assertThat(Precedence.winner(flags("a"), original, 0, List.of(restore), id -> false)
                        .isEmpty())
                .isEqualTo(originalStays);
        assertThat(Precedence.winner(flags("b"), restore, 0, List.of(original), id -> false)
                        .isPresent())
                .isEqualTo(originalStays);
    }

    @Test
    void serviceSurvivesARestartOfTheSameHistory(@TempDir Path dir) throws Exception {
        ServiceRecord first = new ServiceRecord(List.of(), 0);
        for (long now : new long[] {1_000, 9_000, 40_000, 45_000}) {
            first.served(now);
        }
        try (DataDirectory data = DataDirectory.open(dir)) {
            ServiceFile.write(data, first.stopped(45_000), 500_000);

            ServiceRecord second = new ServiceRecord(ServiceFile.read(data, 502_000), 70);
            second.served(170);
            assertThat(second.earlier(200)).containsExactly(2_100L, 5_000L, 31_000L, 8_000L);
            assertThat(ServiceFile.read(data, 499_000)).isEmpty();
            Files.writeString(data.history(), "committed,another\n", UTF_8);
            assertThat(ServiceFile.read(data, 502_000)).isEmpty();
        }
    }

    private static MembersResponse response(String name, History.Builder history, String seconds) throws Exception {
        List<Long> millis = Arrays.stream(seconds.split(" ", -1))
                .map(length -> Long.parseLong(length) * 1000)
                .toList();
        BootstrapFlags flags = flags(name);
        return flags.describe(flags.self().id())
                .setClusterId(history.getId())
                .addMembers(flags.self().toProto())
                .setHistory(new ClusterIdentityClaim(history.build(), true).encode())
                .setServingMillis(millis.get(0))
                .addAllEarlierMillis(millis.subList(1, millis.size()))
                .build();
    }

    private static BootstrapFlags flags(String name) throws Exception {
        InitialCluster cluster = InitialCluster.of("a=http://a:1,b=http://b:1", "token");
        return BootstrapFlags.of(name, cluster.requireMember(name), cluster, true, false);
    }
}
