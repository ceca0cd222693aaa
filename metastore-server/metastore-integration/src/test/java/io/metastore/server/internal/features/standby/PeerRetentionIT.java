package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Here because it needs members with different flags. */
@Timeout(120)
class PeerRetentionIT {
    @Test
    void aFullMemberCompactsOnlyAsFarAsItsPeersAllow(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster = LocalCluster.stopped(directory, 3);
                Client client = new Client(cluster.urls().subList(0, 1))) {
            cluster.flags.put(Flag.AUTO_COMPACTION_MODE, "quota");
            cluster.start();
            restart(cluster, 2, "revision", "28");
            for (int i = 0; i < 30; i++) {
                client.put("a", "v".repeat(30_000));
            }
            cluster.flags.put(Flag.QUOTA_BACKEND_BYTES, "1000000");
            restart(cluster, 0, "quota", "0");
            Eventually.await(Client.BOUND, () -> "a compaction", () -> compacted(client) >= 3);
            assertThat(compacted(client)).isEqualTo(3);

            cluster.flags.remove(Flag.QUOTA_BACKEND_BYTES);
            restart(cluster, 0, "quota", "0");
            restart(cluster, 2, "quota", "0");
            Eventually.await(
                    Client.BOUND,
                    () -> "both peers in the file",
                    () -> Files.readAllLines(cluster.dataDir(0).resolve("member/peer-retention"))
                                    .size()
                            == 2);
            cluster.kill(0);
            cluster.kill(2);
            cluster.flags.put(Flag.QUOTA_BACKEND_BYTES, "1000000");
            cluster.start(IntStream.of(0));
            Eventually.await(Client.BOUND, () -> "a compaction while a peer is down", () -> compacted(client) > 3);
        }
    }

    private static void restart(LocalCluster cluster, int member, String mode, String retention) {
        cluster.kill(member);
        cluster.flags.putAll(Map.of(Flag.AUTO_COMPACTION_MODE, mode, Flag.AUTO_COMPACTION_RETENTION, retention));
        cluster.start();
    }

    private static long compacted(Client client) {
        return client.call(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance())
                .getCompactRevision();
    }
}
