package io.metastore.spring;

import static io.metastore.spring.Apps.TEMPORARY;
import static io.metastore.spring.Apps.availability;
import static io.metastore.spring.Apps.await;
import static io.metastore.spring.Apps.client;
import static io.metastore.spring.Apps.health;
import static io.metastore.spring.Apps.isReady;
import static io.metastore.spring.Apps.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.internal.setup.TestAuthority;
import io.metastore.embedded.testing.ClientCertificate;
import io.metastore.embedded.testing.TestCluster;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;

@Timeout(120)
class AutoConfigurationTest {
    @TempDir
    Path directory;

    /** Spring creates it before the client, and knows of no dependency. */
    static class Farewell implements DisposableBean {
        MetaStoreClient client;

        @Override
        public void destroy() {
            client.put("goodbye", "written");
        }
    }

    @Test
    void beansStopBeforeTheMemberAndTheirWritesSurvive() {
        MetaStore member;
        try (var app = start(Farewell.class, "metastore.data-dir=" + directory)) {
            member = app.getBean(MetaStore.class);
            app.getBean(Farewell.class).client = client(app);
        }
        assertThat(member.whenTerminated()).isCompleted();
        try (var app = start("metastore.data-dir=" + directory)) {
            assertThat(client(app).get("goodbye")).isPresent();
        }
    }

    @Test
    void memberHasHealthAndMetricsAndBreaksLivenessWhenItTerminates() throws Exception {
        try (var app = start(TEMPORARY, "metastore.flags.max-txn-ops=1", "metastore.memory-budget=64MB")) {
            MeterRegistry meters = app.getBean(MeterRegistry.class);
            client(app).put("a", "b");
            await(
                    "calls are counted",
                    () -> meters.find("metastore_client_calls").meter() != null);
            await(
                    "the member has meters",
                    () -> meters.find("etcd_server_has_leader").meter() != null);
            assertThat(client(app).admin().status().quotaBytes()).isLessThanOrEqualTo(16L << 20);
            assertThatThrownBy(() -> client(app).commit(Txn.of(Op.put("a", ""), Op.put("b", ""))))
                    .hasMessageContaining("too many operations");
            assertThat(health(app)).startsWith("UP");
            assertThat(availability(app).getLivenessState()).isEqualTo(LivenessState.CORRECT);
            assertThat(isReady(app)).isTrue();

            app.getBean(MetaStore.class).close();

            await("liveness breaks", () -> availability(app).getLivenessState() == LivenessState.BROKEN);
            assertThat(health(app)).startsWith("DOWN");
            assertThat(isReady(app)).isFalse();
            assertThat(meters.find("etcd_server_has_leader").meter()).isNull();
        }
    }

    @Test
    void remoteClientUsesTlsCredentialsAndNamespace() {
        try (TestCluster cluster =
                TestCluster.builder().mutualTls(true).auth(true).start()) {
            cluster.addUser("shop", "secret", "shop/");
            ClientCertificate certificate = cluster.clientCertificate("nobody");
            MetaStoreClient client;
            try (var app = start(
                    "metastore.endpoints=" + cluster.connectString(),
                    "metastore.tls.trusted-ca=" + cluster.certificate(),
                    "metastore.tls.certificate=" + certificate.certificate(),
                    "metastore.tls.key=" + certificate.key(),
                    "metastore.tls-server-name=localhost",
                    "metastore.username=shop",
                    "metastore.password=secret",
                    "metastore.namespace=shop/")) {
                client = client(app);
                client.put("a", "b");
                assertThat(app.getBeanProvider(MetaStore.class).getIfAvailable())
                        .isNull();
            }
            assertThat(cluster.client().get("shop/a")).isPresent();
            assertThat(client.connectionState()).isEqualTo(ConnectionState.CLOSED);
        }
    }

    @Test
    void readinessFollowsTheClusterButKeepsTheApplicationsOwnRefusal() throws Exception {
        try (TestCluster cluster = TestCluster.start(1);
                var app = start("metastore.endpoints=" + cluster.connectString());
                var unaffected =
                        start("metastore.endpoints=" + cluster.connectString(), "metastore.affects-readiness=false")) {
            await("it is ready", () -> isReady(app));

            cluster.members().get(0).stop();
            await("it is not ready", () -> !isReady(app) && health(unaffected).startsWith("DOWN"));
            assertThat(isReady(unaffected)).isTrue();
            assertThat(availability(app).getLivenessState()).isEqualTo(LivenessState.CORRECT);

            AvailabilityChangeEvent.publish(app, ReadinessState.REFUSING_TRAFFIC);
            cluster.members().get(0).restart();
            await("it is healthy", () -> health(app).startsWith("UP"));
            assertThat(isReady(app)).isFalse();
            AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
            assertThat(isReady(app)).isTrue();
        }
    }

    @Test
    void membersUseTlsAndAreReadyOnlyWithAQuorum() throws Exception {
        TestAuthority ca = new TestAuthority(directory);
        TestAuthority.Issued issued = ca.issue("member");
        String members = "a=https://127.0.0.1:" + Apps.freePort() + ",b=https://127.0.0.1:" + Apps.freePort();
        Function<String, ConfigurableApplicationContext> member = name -> start(
                "spring.main.lazy-initialization=true",
                "metastore.name=" + name,
                "metastore.members=" + members,
                "metastore.data-dir=" + directory.resolve(name),
                "metastore.client-url=https://127.0.0.1:0",
                "metastore.tls.certificate=" + issued.certificate(),
                "metastore.tls.key=" + issued.key(),
                "metastore.tls.trusted-ca=" + ca.certificate(),
                "metastore.peer-tls.certificate=" + issued.certificate(),
                "metastore.peer-tls.key=" + issued.key(),
                "metastore.peer-tls.trusted-ca=" + ca.certificate());
        var starting = CompletableFuture.supplyAsync(() -> member.apply("b"));
        // Two applications in one JVM cannot set up Logback at the same time.
        await("b has passed that step", () -> starting.isDone() || Files.exists(directory.resolve("b")));
        try (var a = member.apply("a")) {
            var remote = MetaStore.remote(a.getBean(MetaStore.class).clientEndpoints())
                    .trustedCa(ca.certificate());
            try (var b = starting.get();
                    RemoteClient anonymous = remote.connect();
                    RemoteClient known = remote.clientCertificate(issued.certificate(), issued.key())
                            .connect()) {
                known.put("a", "b");
                assertThat(client(b).get("a")).isPresent();
                assertThatThrownBy(() ->
                                anonymous.withTimeout(Duration.ofSeconds(1)).get("a"))
                        .isInstanceOf(MetaStoreException.class);
                await("it is ready", () -> isReady(a));
            }
            await("it is not ready", () -> !isReady(a));
            assertThat(availability(a).getLivenessState()).isEqualTo(LivenessState.CORRECT);
        }
    }
}
