package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.hosts.PortlessHost;
import io.metastore.embedded.hosts.RemoteHost;
import io.metastore.embedded.hosts.ShadedJarHost;
import io.metastore.embedded.testing.TestCluster;
import java.lang.reflect.Executable;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.logging.LogManager;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the packaged jar. The unit tests run before relocation. */
@Isolated("reads the log of the whole JVM")
class ShadedJarIT {
    @Test
    void containsNothingThatCanCollideWithTheHost() throws Exception {
        assertThat(entries())
                .filteredOn(
                        name -> !name.matches(
                                "module-info.class|io/metastore/(embedded|shaded)/.*|META-INF/(services/io.metastore.shaded|native/libio_metastore_shaded|maven/|MANIFEST).*|.*(LICENSE|NOTICE).*"))
                .isEmpty();
    }

    @Test
    void publicApiHasNoRelocatedOrInternalTypes() throws Exception {
        List<String> signatures = new ArrayList<>();
        for (String entry : entries()) {
            if (entry.matches("io/metastore/embedded/(client/|metrics/|recipes/|testing/)?[\\w$]+\\.class")) {
                Class<?> type = Class.forName(entry.replace(".class", "").replace('/', '.'));
                if (Modifier.isPublic(type.getModifiers())) {
                    Stream.<Executable>concat(Stream.of(type.getMethods()), Stream.of(type.getConstructors()))
                            .map(Executable::toGenericString)
                            .forEach(signatures::add);
                }
            }
        }
        assertThat(signatures)
                .isNotEmpty()
                .noneMatch(signature -> signature.matches(".*(\\.shaded\\.|\\.internal\\.|\\borg\\.).*"));
    }

    @Test
    void runsWithOnlySlf4jAndLeavesNothingBehind(@TempDir Path home, @TempDir Path logs) throws Exception {
        Path output = logs.resolve("output");
        run(home, output, ShadedJarHost.class.getName());

        assertThat(output)
                .content()
                .contains("keys: 200", "metrics: true", "org.rocksdb:rocksdbjni", "new properties: []")
                .contains("console page: true", "console query: true", "builder methods: ")
                .doesNotContain("Vulnerable protobuf", "SEVERE", "\tat ");
        assertThat(home).isEmptyDirectory();
    }

    @Test
    void memberWithoutPortsLoadsNoNativeTransportOrBufferPoolAndCausesNoWarning(@TempDir Path home) throws Exception {
        Path output = home.resolve("output");
        run(home, output, "-Xlog:class+load:file=classes", PortlessHost.class.getName());

        assertThat(output).content().contains("changed: greeting").doesNotContain("WARNING");
        assertThat(Files.readAllLines(home.resolve("classes")))
                .anyMatch(line -> line.contains("GrpcServer"))
                .filteredOn(line -> line.matches(".*\\.(Epoll|OpenSsl|NativeLibraryLoader|PoolChunkList) .*"))
                .isEmpty();
    }

    @Test
    void logsOnlyThroughSlf4jWithoutSecretsOrNeedlessWarnings() throws Exception {
        ch.qos.logback.classic.Logger library = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("io.metastore");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        library.addAppender(log);
        try {
            // A busy machine must not cause warnings about slow requests.
            MetaStore.inMemory()
                    .listen(URI.create("http://127.0.0.1:0"))
                    .flags("--warning-apply-duration=1h", "--warning-unary-request-duration=1h")
                    .start()
                    .close();
        } finally {
            library.detachAppender(log);
        }
        try (TestCluster cluster = TestCluster.builder().tls(true).auth(true).start();
                RemoteClient client = MetaStore.remote(cluster.clientEndpoints())
                        .trustedCa(cluster.certificate())
                        .credentials(TestCluster.ROOT_USER, TestCluster.ROOT_PASSWORD)
                        .connect()) {
            client.put("k", SecretScanner.VALUE);
        }

        assertThat(log.list)
                .anyMatch(event -> event.getLoggerName().contains("jraft"))
                .filteredOn(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
                .isEmpty();
        SecretScanner.assertNothingFound();
        assertThat(Collections.list(LogManager.getLogManager().getLoggerNames()))
                .noneMatch(name -> name.startsWith("io.metastore.shaded."));
    }

    @Test
    void remoteClientLoadsNoServerCode(@TempDir Path home) throws Exception {
        Path output = home.resolve("output");
        try (TestCluster cluster = TestCluster.builder().tls(true).start()) {
            Path certificate = cluster.certificate();
            run(
                    home,
                    output,
                    "-Xlog:class+load:file=classes",
                    RemoteHost.class.getName(),
                    cluster.clientEndpoints().get(0).toString(),
                    certificate.toString(),
                    certificate.resolveSibling("key.pem").toString());
            assertThat(cluster.client().get("members").orElseThrow().value()).isEqualTo("1");
        }
        assertThat(Files.readAllLines(home.resolve("classes")))
                .anyMatch(line -> line.contains("FailoverRouter"))
                .filteredOn(line -> line.matches(".*(shaded\\.(server|raft|storage|com\\.alipay)|org\\.rocksdb)\\..*"))
                .isEmpty();
    }

    /** Runs a host with only the library and SLF4J on its class path. */
    private static void run(Path home, Path output, String... arguments) throws Exception {
        List<String> classPath = List.of("-cp", Jvm.path(MetaStore.class, Logger.class, ShadedJarHost.class));
        Jvm.run(home, output, classPath, arguments);
    }

    private static List<String> entries() throws Exception {
        try (JarFile jar = new JarFile(Jvm.path(MetaStore.class))) {
            return jar.stream()
                    .filter(entry -> !entry.isDirectory())
                    .map(JarEntry::getName)
                    .toList();
        }
    }
}
