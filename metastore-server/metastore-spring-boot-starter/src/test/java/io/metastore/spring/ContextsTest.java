package io.metastore.spring;

import static io.metastore.spring.Apps.IMPORT;
import static io.metastore.spring.Apps.await;
import static io.metastore.spring.Apps.client;
import static io.metastore.spring.Apps.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.StartupException;
import io.metastore.embedded.client.MetaStoreClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplicationAotProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;

/** Only a context that wants a store opens one. */
@Timeout(120)
@SuppressWarnings("try") // contexts are held for their effect
class ContextsTest {
    @TempDir
    Path directory;

    @EnableAutoConfiguration
    public static class Service {
        public static void main(String[] arguments) {
            new SpringApplicationBuilder(Service.class)
                    .web(WebApplicationType.NONE)
                    .run(arguments);
        }
    }

    @EnableAutoConfiguration(exclude = MetaStoreAutoConfiguration.class)
    static class Excluding {}

    static class Empty {}

    static class WritesAtStart {
        WritesAtStart(MetaStoreClient client, MetaStore member) {
            client.put("started", "");
        }
    }

    @Test
    void contextWithoutTheAutoConfigurationImportsNothing() {
        start(IMPORT, dataDir(), "spring.autoconfigure.exclude=" + MetaStoreAutoConfiguration.class.getName())
                .close();
        builder(Excluding.class).run().close();
        builder(Empty.class).run().close();

        assertThat(data()).doesNotExist();
    }

    @Test
    void aotProcessingStartsNoMember() {
        var output = AbstractAotProcessor.Settings.builder()
                .groupId("example")
                .artifactId("service")
                .sourceOutput(directory.resolve("sources"))
                .resourceOutput(directory.resolve("resources"))
                .classOutput(directory.resolve("classes"))
                .build();
        String[] arguments = {"--spring.config.name=starter-test", "--" + IMPORT, "--" + dataDir()};

        new SpringApplicationAotProcessor(Service.class, output, arguments).process();

        assertThat(directory.resolve("sources"))
                .isDirectoryRecursivelyContaining("glob:**/MetaStoreAutoConfiguration__*");
        assertThat(data()).doesNotExist();
    }

    @Test
    void trainingRunLeavesTheConfiguredStoreAlone() {
        // Spring halts the JVM only if it finds the property when it loads this class.
        new DefaultLifecycleProcessor();
        SpringProperties.setProperty("spring.context.exit", "onRefresh");
        try (var app = start(WritesAtStart.class, IMPORT, dataDir(), "metastore.name=${INSTANCE}")) {
            assertThat(app.getBean(MetaStore.class).whenTerminated()).isCompleted();
        } finally {
            SpringProperties.setProperty("spring.context.exit", null);
        }
        assertThat(data()).doesNotExist();
    }

    @Test
    void childContextsUseTheParentsStoreButASecondApplicationCannot() throws Exception {
        try (var parent = builder(Service.class).run();
                var plain = builder(Empty.class).parent(parent).run();
                var configured = builder(Service.class).parent(parent).run()) {
            assertThat(client(configured)).isSameAs(client(parent));
            client(parent).put("config/greeting", "hello");
            await(
                    "all follow",
                    () -> Stream.of(parent, plain, configured)
                            .allMatch(context -> context.getEnvironment().containsProperty("greeting")));

            assertThatThrownBy(() -> start(IMPORT, dataDir()))
                    .isInstanceOf(StartupException.class)
                    .hasMessageContaining("metastore.temporary=true");
        }
    }

    @Test
    void childContextCannotNameAnotherStoreButNeedNotNameAny() {
        try (var parent = start(Apps.TEMPORARY, "metastore.namespace=parent/")) {
            assertThatThrownBy(() -> child(parent).run("--metastore.namespace=child/"))
                    .hasMessageContaining("[metastore.namespace] would have no effect");

            // Its own arguments hide the parent's.
            try (var child = child(parent).run("--greeting=hello")) {
                assertThat(client(child)).isSameAs(client(parent));
            }
        }
    }

    private static SpringApplicationBuilder child(ConfigurableApplicationContext parent) {
        return new SpringApplicationBuilder(Service.class)
                .web(WebApplicationType.NONE)
                .properties("spring.config.name=starter-test")
                .parent(parent);
    }

    @Test
    void springCloudsBootstrapAndRefreshContextsStartNoMember() throws Exception {
        Files.write(directory.resolve("bootstrap.properties"), List.of(IMPORT, dataDir(), "greeting=file"));

        try (var app =
                start("spring.cloud.bootstrap.enabled=true", "spring.cloud.bootstrap.location=" + directory.toUri())) {
            app.getBean(ContextRefresher.class).refresh();
            client(app).put("config/greeting", "hello");
            await(
                    "it overrides the file",
                    () -> "hello".equals(app.getEnvironment().getProperty("greeting")));
        }
    }

    private SpringApplicationBuilder builder(Class<?> beans) {
        return new SpringApplicationBuilder(beans)
                .web(WebApplicationType.NONE)
                .properties("spring.config.name=starter-test", IMPORT, dataDir());
    }

    private Path data() {
        return directory.resolve("data");
    }

    private String dataDir() {
        return "metastore.data-dir=" + data();
    }
}
