package io.metastore.server.internal.replication.cluster;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.watch.WatchCall;
import io.metastore.server.process.FreePorts;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The differences from etcd that docs/reference/compatibility.md and the tests' README list for a member that lacks its peers or a leader. */
@Timeout(90)
@Tag("long")
class KnownClusterDifferencesTest {
    @TempDir
    Path directory;

    @Test
    void newMemberThatListsAPeerOfAnotherClusterFailsToStart() throws Exception {
        try (LocalCluster other = new LocalCluster(directory, 1, Map.of());
                MetaStoreServer stranger =
                        listing(other.awaitLeader().peerUrl()).build()) {
            assertThatThrownBy(stranger::start)
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("another cluster");
        }
    }

    @Test
    void lostLeaderSendsProgressToWatchesAndTimesOutWrites() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 2, Map.of())) {
            LocalMember left = cluster.awaitLeader();
            Metadata headers = new Metadata();
            headers.put(CallChecks.HAS_LEADER, "true");
            WatchCall watch = WatchCall.open(
                    ClientInterceptors.intercept(left.channel(), MetadataUtils.newAttachHeadersInterceptor(headers)));
            watch.create(WatchCreateRequest.newBuilder()
                    .setKey(copyFromUtf8("quiet"))
                    .setProgressNotify(true));
            long created = watch.next().getHeader().getRevision();
            left.put("other");

            cluster.stop(cluster.awaitFollower());

            assertThat(watch.next().getHeader().getRevision()).isEqualTo(created + 1);
            assertThat(watch.end().getDescription()).isEqualTo(EtcdError.NO_LEADER.text());
            assertThat(AuthFixture.failure(() -> AuthFixture.put(left.channel(), "lost")))
                    .isEqualTo("UNAVAILABLE: etcdserver: request timed out");
        }
    }

    /** A new initial member with one peer. */
    private MetaStoreServer.Builder listing(String peerUrl) {
        String own = "http://127.0.0.1:" + FreePorts.next();
        return MetaStoreServer.builder()
                .name("new")
                .dataDir(directory.resolve("new"))
                .engine(StorageEngine.MEMORY)
                .option(Flag.LISTEN_PEER_URLS, own)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, own)
                .option(Flag.INITIAL_CLUSTER, "new=" + own + ",peer=" + peerUrl);
    }
}
