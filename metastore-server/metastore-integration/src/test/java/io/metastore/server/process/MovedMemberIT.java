package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Stops one of two members and restarts it on another peer port, so that no quorum is left for a member update. */
@Timeout(180)
class MovedMemberIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void memberServesFromItsNewAddressAndTheLogExplainsTheOutage(@TempDir Path directory) {
        try (ProcessCluster cluster = new ProcessCluster(Binaries.metastore(), directory, 2).start()) {
            ProcessMember staying = cluster.member(0);
            ProcessMember old = cluster.member(1);
            Eventually.await(
                    TIMEOUT,
                    staying::logTail,
                    () -> staying.log().contains("established TCP streaming connection with remote peer"));
            int beforeOutage = staying.log().length();

            assertThat(old.stop()).as("exit code after SIGTERM").isZero();
            Eventually.await(
                    TIMEOUT,
                    staying::logTail,
                    () -> staying.log().indexOf("Connection refused", beforeOutage) > 0
                            && staying.log().contains("lost leader"));
            try (ProcessMember moved = new ProcessMember(old.program(), old.dataDir())) {
                String initialCluster =
                        staying.memberName() + "=" + staying.peerUrl() + "," + old.memberName() + "=" + old.peerUrl();
                moved.named(old.memberName()).inCluster(initialCluster, "new").launch();
                Eventually.await(TIMEOUT, moved::logTail, () -> moved.log().contains("so it may be a copy"));
                assertThat(moved.stop())
                        .as("exit code after SIGTERM while it waits")
                        .isZero();

                moved.alsoAdvertising(old.peerUrl()).start();

                String outage = staying.log().substring(beforeOutage);
                assertThat(outage.lines()
                                .filter(line -> line.contains("Connection refused") && line.contains(old.peerUrl())))
                        .singleElement()
                        .asString()
                        .contains("\"name\":\"" + old.memberName());
                assertThat(outage).contains("peer became inactive").doesNotContain("\"level\":\"error\"");
                assertThat(moved.logOfThisStart()).contains("metastore-version", "elected leader");
            }
        }
    }
}
