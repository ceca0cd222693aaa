package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.ProcessMember;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class FormerSourceIT {
    @TempDir
    Path directory;

    @Test
    void promotedClusterWithTheSourcesIdsAndAddressDoesNotReportItself() throws IOException {
        try (ProcessMember source = new ProcessMember(Sites.etcd(), directory.resolve("source")).start();
                LocalCluster standby = LocalCluster.stopped(directory.resolve("standby"), 1);
                Client theirs = new Client(List.of(source.clientUrl()));
                Client ours = new Client(standby.urls())) {
            standby.flags.putAll(Map.of(
                    Flag.UNSAFE_NO_FSYNC,
                    "false",
                    Flag.STANDBY_OF,
                    source.clientUrl(),
                    Flag.STANDBY_VERIFY_INTERVAL,
                    "200ms",
                    Flag.INITIAL_ADVERTISE_PEER_URLS,
                    source.peerUrl(),
                    Flag.INITIAL_CLUSTER,
                    "m1=" + source.peerUrl()));
            standby.start();
            ours.awaitVerified(theirs.put("a", "1"));
            assertThat(ours.call(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
                            .getHeader()
                            .getClusterId())
                    .isEqualTo(ours.status().getSourceClusterId());
            assertThat(ours.command("promote", "--force", "--ignore-source").text())
                    .startsWith("Promoted");

            standby.kill(0);
            standby.following(standby).start();
            ours.await(status -> status.getError().contains("the source is running")); // at its stored address

            source.kill();
            ours.await(status -> status.getError().isEmpty());
        }
    }
}
