package io.metastore.spring;

import static io.metastore.spring.Apps.IMPORT;
import static io.metastore.spring.Apps.TEMPORARY;
import static io.metastore.spring.Apps.await;
import static io.metastore.spring.Apps.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.testing.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

@Timeout(120)
@SuppressWarnings("try") // resources are held for their effect, or closed early
class ConfigImportTest {
    private static TestCluster cluster;

    @TempDir
    Path directory;

    static class Listener {
        final BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        final Environment environment;

        Listener(Environment environment) {
            this.environment = environment;
        }

        @EventListener
        void onChange(ConfigChangedEvent change) {
            seen.add(
                    change.revision() + " " + change.changed().stream().sorted().toList() + " "
                            + environment.getProperty("pool.min") + ".." + environment.getProperty("pool.max"));
        }

        @Bean
        @ConditionalOnProperty("pool.min")
        StringBuilder conditional() {
            return new StringBuilder();
        }
    }

    static class WritesAtStart extends Listener {
        final long revision;
        final String afterWrite;

        WritesAtStart(Environment environment, MetaStoreClient client) throws InterruptedException {
            super(environment);
            BlockingQueue<Object> delivered = new LinkedBlockingQueue<>();
            try (var watch = client.watchPrefix("config/", delivered::add)) {
                revision = client.put("config/pool.min", "1");
                delivered.take();
            }
            afterWrite = environment.getProperty("pool.min");
        }
    }

    static class FailsToStart {
        static MetaStoreClient client;

        FailsToStart(MetaStoreClient client) {
            FailsToStart.client = client;
            client.put("config/pool.min", "1");
            throw new IllegalStateException("broken bean");
        }
    }

    static class ReadsExpression {
        @Bean
        @ConditionalOnExpression("${pool.min} > 1")
        StringBuilder conditional() {
            return new StringBuilder();
        }
    }

    record Size(int min) {}

    static class NeedsNumber {
        @Bean
        Size size(@Value("${pool.min}") int min) {
            return new Size(min);
        }
    }

    @ConfigurationProperties("pool")
    public static class Pool {
        private volatile int max;

        public int getMax() {
            return max;
        }

        public void setMax(int max) {
            this.max = max;
        }
    }

    @EnableConfigurationProperties(Pool.class)
    static class Refreshed {
        @Bean
        @RefreshScope
        IntSupplier min(@Value("${pool.min:0}") int min) {
            return () -> min;
        }
    }

    @BeforeAll
    static void startCluster() {
        cluster = TestCluster.start(1);
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loadsThePrefixAndPublishesEachRevisionOnce(boolean remote) throws Exception {
        String[] properties = {IMPORT, store(remote), "metastore.namespace=publishes/"};
        try (var first = start(properties)) {
            first.getBean(MetaStoreClient.class).commit(pool(0));
        }
        try (var app = start(Listener.class, properties)) {
            assertThat(app.getEnvironment().getProperty("pool.max")).isEqualTo("10");
            assertThat(app.containsBean("conditional")).isTrue();

            MetaStoreClient client = app.getBean(MetaStoreClient.class);
            List<String> expected = new ArrayList<>();
            for (int min = 1; min <= 20; min++) {
                expected.add(client.commit(pool(min)).revision() + " [pool.max, pool.min] " + min + ".." + (min + 10));
            }
            client.put("config/pool.min", "20");
            client.put("configuration/pool.min", "0");
            long deleted = client.commit(Txn.of(Op.delete("config/pool.min"))).revision();
            expected.add(deleted + " [pool.min] null..30");

            for (String event : expected) {
                assertThat(app.getBean(Listener.class).seen.take()).isEqualTo(event);
            }
        }
    }

    @Test
    void changeDuringTheStartIsPublishedAfterIt() throws Exception {
        try (var app = start(WritesAtStart.class, IMPORT, TEMPORARY)) {
            WritesAtStart bean = app.getBean(WritesAtStart.class);
            assertThat(bean.afterWrite).isNull();
            assertThat(bean.seen.take()).isEqualTo(bean.revision + " [pool.min] 1..null");
        }
    }

    @Test
    void listenerThatThrowsStillGetsTheNextRevision() throws Exception {
        try (var app = start(IMPORT, TEMPORARY)) {
            BlockingQueue<ConfigChangedEvent> seen = new LinkedBlockingQueue<>();
            app.addApplicationListener(new ApplicationListener<ConfigChangedEvent>() {
                @Override
                public void onApplicationEvent(ConfigChangedEvent change) {
                    seen.add(change);
                    throw new IllegalStateException("broken listener");
                }
            });
            for (String value : List.of("s3cret-1", "s3cret-2")) {
                app.getBean(MetaStoreClient.class).put("config/token", value);
                ConfigChangedEvent change = seen.take();
                assertThat(change.properties()).containsEntry("token", value);
                assertThat(change.toString()).contains("token").doesNotContain(value);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failedStartClosesTheMemberOrClient(boolean remote) {
        assertThatThrownBy(() -> start(FailsToStart.class, IMPORT, store(remote), "metastore.namespace=fails/"))
                .hasRootCauseMessage("broken bean");

        assertThat(FailsToStart.client.connectionState()).isEqualTo(ConnectionState.CLOSED);
        if (!remote) {
            MetaStore.inMemory(directory).start().close(); // fails if the directory is still locked
        }
    }

    @Test
    void importUsesTheProfilesClusterAndRanksBetweenFilesAndArguments() throws Exception {
        Files.writeString(directory.resolve("starter-test.properties"), IMPORT + "\n" + TEMPORARY + "\npool.min=file");
        Files.writeString(
                directory.resolve("starter-test-prod.properties"),
                "metastore.temporary=false\nmetastore.namespace=ranks/\n" + store(true));
        cluster.client().withNamespace("ranks/").commit(pool(5));

        try (var app = start(
                "spring.config.location=" + directory.toUri(), "spring.profiles.active=prod", "pool.max=argument")) {
            assertThat(app.getEnvironment().getProperty("pool.min")).isEqualTo("5");
            assertThat(app.getEnvironment().getProperty("pool.max")).isEqualTo("argument");
        }
    }

    @Test
    void unreachableClusterStopsTheStartUnlessTheImportIsOptional() throws Exception {
        try (TestCluster late = TestCluster.start(1)) {
            late.client().commit(pool(7));
            late.members().get(0).stop();
            String endpoints = "metastore.endpoints=" + late.connectString();

            assertThatThrownBy(() -> start(IMPORT, endpoints, "metastore.timeout=500ms"))
                    .hasMessageContainingAll("cannot import metastore:config/", "metastore.timeout");

            try (var app =
                    start("spring.config.import=optional:metastore:config/", endpoints, "metastore.timeout=1s")) {
                late.members().get(0).restart();
                await("it has loaded", () -> "7".equals(app.getEnvironment().getProperty("pool.min")));
            }
        }
    }

    @Test
    void annotationCanNeedAnImportedKey() {
        cluster.client().withNamespace("expression/").commit(pool(2));

        try (var app = start(ReadsExpression.class, IMPORT, store(true), "metastore.namespace=expression/")) {
            assertThat(app.containsBean("conditional")).isTrue();
        }
    }

    @Test
    void argumentOverridesABadValueThatStopsTheStart() {
        cluster.client().put("bad/config/pool.min", "many");
        String namespace = "metastore.namespace=bad/";

        assertThatThrownBy(() -> start(NeedsNumber.class, IMPORT, store(true), namespace))
                .hasRootCauseInstanceOf(NumberFormatException.class);
        try (var app = start(NeedsNumber.class, IMPORT, store(true), namespace, "pool.min=3")) {
            assertThat(app.getBean(Size.class).min()).isEqualTo(3);
        }
    }

    @ParameterizedTest
    @CsvSource({"systemEnvironment, POOL_MIN", "systemProperties, pool.min"})
    void variableOrSystemPropertyOverridesABadValue(String source, String name) {
        cluster.client().put("bad/config/pool.min", "many");
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .replace(source, new SystemEnvironmentPropertySource(source, Map.of(name, "3")));

        try (var app = new SpringApplicationBuilder(Apps.Plain.class, NeedsNumber.class)
                .web(WebApplicationType.NONE)
                .environment(environment)
                .run(
                        "--spring.config.name=starter-test",
                        "--" + IMPORT,
                        "--" + store(true),
                        "--metastore.namespace=bad/")) {
            assertThat(app.getBean(Size.class).min()).isEqualTo(3);
        }
    }

    @Test
    void importedKeysAndRandomValuesDoNotChangeTheStartersSettings() {
        cluster.client().put("own/config/metastore.lock-ttl", "1h");

        try (var app = start(
                IMPORT, store(true), "metastore.namespace=own/", "metastore.timeout=${random.int(30000,90000)}")) {
            assertThat(app.getEnvironment().getProperty("metastore.lock-ttl")).isEqualTo("1h");
            assertThat(app.getBean(MetaStoreProperties.class).lockTtl()).hasSeconds(10);
        }
    }

    @Test
    void springCloudRebindsItsBeansBeforeTheListenersRun() throws Exception {
        try (var app = start(Refreshed.class, IMPORT, store(true), "metastore.namespace=cloud/")) {
            IntSupplier min = app.getBean("min", IntSupplier.class);
            BlockingQueue<String> seen = new LinkedBlockingQueue<>();
            app.addApplicationListener(new ApplicationListener<ConfigChangedEvent>() {
                @Override
                public void onApplicationEvent(ConfigChangedEvent change) {
                    seen.add(min.getAsInt() + ".." + app.getBean(Pool.class).getMax());
                }
            });
            MetaStoreClient client = app.getBean(MetaStoreClient.class);
            assertThat(min.getAsInt()).isZero();

            client.commit(pool(1));
            assertThat(seen.take()).isEqualTo("1..11");
            client.commit(Txn.of(Op.put("config/pool.min", "2"), Op.put("config/pool/max", "many")));
            assertThat(seen.take()).isEqualTo("2..11");
            client.commit(pool(3));
            assertThat(seen.take()).isEqualTo("3..13");
            app.getBean(ContextRefresher.class).refresh();
            client.commit(pool(4));
            assertThat(seen.take()).isEqualTo("4..14");
        }
    }

    @Test
    void rejectsImportsThatCouldMislead() {
        assertThatThrownBy(() -> start(TEMPORARY, "spring.config.import=metastore:config"))
                .hasMessageContaining("must end with a slash");
        assertThatThrownBy(() -> start(TEMPORARY, "spring.config.import=metastore:a/,metastore:b/"))
                .hasMessageContaining("only one MetaStore prefix");
    }

    private String store(boolean remote) {
        return remote ? "metastore.endpoints=" + cluster.connectString() : "metastore.data-dir=" + directory;
    }

    private static Txn pool(int min) {
        return Txn.of(Op.put("config/pool.min", "" + min), Op.put("config/pool/max", "" + (min + 10)));
    }
}
