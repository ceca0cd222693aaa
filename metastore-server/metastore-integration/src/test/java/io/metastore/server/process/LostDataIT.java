package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All members were down, and the first that comes back has lost its data. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class LostDataIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** This member and the next to start would form a quorum that may lack acknowledged writes. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void memberWithLostDataJoinsNoQuorumEvenIfItStartsFirst(boolean checks, @TempDir Path directory) throws Exception {
        Program program = Binaries.metastore().withEnvironment("METASTORE_HEAP", "160m");
        try (ProcessCluster cluster = new ProcessCluster(program, directory, 3).start()) {
            TestClient.of(cluster.member(0)).put("k");
            cluster.members().forEach(ProcessMember::stop);
            ProcessMember lost = cluster.member(0);
            Files.move(lost.dataDir(), directory.resolve("lost"));

            lost.runBy(program.withFlags("--membership-checks=" + checks)).launch();
            Path raft = lost.dataDir().resolve("member/raft");
            Eventually.await(
                    TIMEOUT,
                    () -> "the member waits for its peers, or without the checks starts Raft",
                    () -> checks ? lost.logOfThisStart().contains("have not confirmed") : Files.exists(raft));
            cluster.member(1).launch();

            Eventually.await(TIMEOUT, () -> "the member exits; log tail:\n" + lost.logTail(), () -> !lost.isAlive());
            assertThat(lost.exitCode()).isEqualTo(1);
            assertThat(lost.logOfThisStart()).contains("its data is gone; remove it and add it again");
            assertThat(lost.startRefused())
                    .as("the second start is also refused")
                    .contains("its data is gone");
            cluster.member(2).start();
            cluster.member(1).awaitReady();
            assertThat(TestClient.of(cluster.member(1)).get("k").getCount()).isEqualTo(1);
        }
    }
}
