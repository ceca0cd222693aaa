package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.server.process.failpoints.Failpoint;
import io.metastore.server.process.failpoints.Trap;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member while a failpoint blocks its defragmentation just before the files are rewritten. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class DefragmentIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void putsHashesAndSnapshotsAreServedDuringDefragmentation(@TempDir Path directory) throws Exception {
        Trap trap = new Trap(directory.resolve("trap"));
        trap.arm(Failpoint.FILES_TO_BE_DEFRAGMENTED);
        Program server = Binaries.metastore()
                .withJavaOption(Failpoint.javaOption(directory))
                .withJavaOption(trap.option());
        try (ProcessMember member = new ProcessMember(server, directory.resolve("data")).start()) {
            ManagedChannel channel = member.channel();
            try {
                Future<?> defragmented =
                        MaintenanceGrpc.newFutureStub(channel).defragment(DefragmentRequest.getDefaultInstance());
                Eventually.await(TIMEOUT, () -> "defragmentation has started", trap::isReached);

                assertServes(channel);

                assertThat(defragmented).isNotDone();
                trap.disarm();
                assertThat(defragmented).succeedsWithin(TIMEOUT);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static void assertServes(ManagedChannel channel) {
        long revision = TestClient.of(channel).within(TIMEOUT).put("k");
        MaintenanceGrpc.MaintenanceBlockingStub maintenance =
                MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT);
        assertThat(maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHashRevision())
                .isEqualTo(revision);
        assertThat(maintenance.snapshot(SnapshotRequest.getDefaultInstance()))
                .toIterable()
                .isNotEmpty();
    }
}
