package io.metastore.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.TestClient;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("long")
class HostIntegrationTest {
    @TempDir
    Path directory;

    private MetaStoreServer.Builder member(String name) {
        return MetaStoreServer.builder()
                .name(name)
                .dataDir(directory.resolve(name))
                .engine(ServerConfig.StorageEngine.MEMORY);
    }

    @Test
    void membersShareTheHostsRegistryWhileTheyRun() throws Exception {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (MetaStoreServer a = member("a").meterRegistry(registry).build().start();
                MetaStoreServer b =
                        member("b").meterRegistry(registry).build().startAsync().get()) {
            TestClient.of(new MemberControl(a).directChannel()).put("k");
            Eventually.await(
                    Duration.ofMinutes(1),
                    () -> "the put is counted",
                    () -> registry.get("etcd_mvcc_put_total")
                                    .tag("member", "a")
                                    .functionCounter()
                                    .count()
                            == 1);
            assertThat(registry.get("etcd_mvcc_put_total")
                            .tag("member", "b")
                            .functionCounter()
                            .count())
                    .isZero();
            assertThat(registry.get("etcd_disk_wal_fsync_duration_seconds_count")
                            .functionCounter()
                            .count())
                    .isPositive();
            assertThat(registry.get("etcd_server_has_leader")
                            .tag("member_id", Long.toHexString(new MemberControl(b).memberId()))
                            .gauge()
                            .value())
                    .isOne();
            assertThat(registry.find("process_open_fds").meters()).isEmpty();
        }
        assertThat(registry.getMeters()).isEmpty();
        assertThat(System.getProperties().stringPropertyNames()).noneMatch(name -> name.matches("(jraft|bolt)\\..*"));
    }

    @Test
    void secondMemberWithTheSameIdIsRejectedWithTheReason() throws Exception {
        try (MetaStoreServer first =
                member("a").option(Flag.INITIAL_CLUSTER_TOKEN, "same").build().start()) {
            MetaStoreServer copy =
                    member("b").option(Flag.INITIAL_CLUSTER_TOKEN, "same").build();
            assertThatThrownBy(copy::start).hasMessageContaining("already runs in this JVM");
            assertThat(first.whenTerminated()).isNotDone();
        }
    }
}
