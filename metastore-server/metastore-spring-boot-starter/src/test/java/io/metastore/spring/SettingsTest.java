package io.metastore.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.env.ConfigTreePropertySource;
import org.springframework.boot.env.ConfigTreePropertySource.Option;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

@Timeout(120)
class SettingsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            namespace=a/ | set exactly one of
            endpoints=localhost:1 data-dir=DIR | set exactly one of
            temporary=true data-dir=DIR | set exactly one of
            data-dir= | set exactly one of
            data-dir=${UNSET_DIRECTORY} | UNSET_DIRECTORY
            temporary=true data-dri=DIR tls.ca=x | unknown properties: [metastore.data-dri, metastore.tls.ca]
            endpoints=localhost:1 engine=memory restore-from=x | a member: [metastore.engine, metastore.restore-from]
            endpoints=localhost:1 username=a | metastore.username and metastore.password together
            endpoints=localhost:1 tls.key=a | metastore.tls.certificate and metastore.tls.key together
            endpoints=http://localhost:1 tls-server-name=a | not https
            temporary=true name=a members=a=http://127.0.0.1:1 | a member of a cluster needs metastore.data-dir
            temporary=true engine=rocksdb | needs metastore.data-dir
            temporary=true engine=paper | metastore.engine is invalid
            temporary=true timeout=0s | metastore.timeout must be positive
            temporary=true lock-ttl=10 | metastore.lock-ttl must be at least 1s
            temporary=true tls-server-name=a | needs metastore.endpoints
            temporary=true ssl-bundle=a | a member reads the PEM files of metastore.tls
            endpoints=localhost:1 ssl-bundle=a tls.trusted-ca=b | either metastore.ssl-bundle or metastore.tls
            endpoints=localhost:1 tls.trusted-ca=classpath:no.pem | classpath:no.pem is missing or inside a jar
            temporary=true memory-budget=1MB | memory-budget
            temporary=true flags.no-such-flag=1 | no-such-flag
            temporary=true flags.initial-cluster=a=http://127.0.0.1:1 | set metastore.members instead
            temporary=true tls.certificate=a tls.key=b | needs https in metastore.client-url
            data-dir=DIR name=a | metastore.name and metastore.members together
            data-dir=DIR members=a=http://127.0.0.1:1 | metastore.name and metastore.members together
            data-dir=DIR name=b members=a=http://127.0.0.1:1 | metastore.members has only [a]
            data-dir=DIR name=a members=http://127.0.0.1:1 | needs entries such as
            data-dir=DIR name=a members=a=http://127.0.0.1:1,a=http://127.0.0.1:2 | has a twice
            data-dir=DIR peer-secret=short | is too short
            data-dir=DIR peer-secret=a peer-tls.key=b | either metastore.peer-secret or
            endpoints=localhost:1 peer-secret=a | [metastore.peer-secret]
            data-dir=DIR name=a members=a=http://127.0.0.1:1 | metastore.peer-secret, with the same
            data-dir=DIR name=a members=a=https://127.0.0.1:1 peer-tls.certificate=a peer-tls.key=b | needs a trusted-ca
            data-dir=DIR name=a members=a=http://127.0.0.1:1 peer-tls.certificate=a peer-tls.key=b peer-tls.trusted-ca=c | needs https
            """)
    void mistakeIsRejectedWithItsCause(String properties, String cause) {
        Map<String, Object> values = new LinkedHashMap<>();
        for (String property : properties.split(" ")) {
            String[] parts = property.split("=", 2);
            values.put("metastore." + parts[0], parts[1].equals("DIR") ? directory.toString() : parts[1]);
        }
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("test", values));
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerSingleton("environment", environment);

        assertThatThrownBy(Connection.in(beans)::open)
                .isInstanceOf(InvalidSettingsException.class)
                .hasMessageContaining(cause);
        assertThat(directory).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "metastore.temporary=true metastore.pasword=s3cret",
                "metastore.temporary=true metastore.username=a metastore.password=s3cret${x}",
                "metastore.temporary=true metastore.flags.discovery-password=s3cret",
                "metastore.temporary=true metastore.flags.pasword=s3cret",
                "metastore.temporary=true metastore.client-url=http://a:s3cret@127.0.0.1:1",
                "metastore.endpoints=http://a:s3cret@127.0.0.1:1",
                "metastore.data-dir=target/unused metastore.name=a metastore.members=a=http://a:s3cret@127.0.0.1:1"
                        + " metastore.peer-secret=0123456789abcdef0123456789abcdef"
            })
    void failedStartIsReportedWithoutTheSecret(String properties) {
        PrintStream console = System.out;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setOut(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            assertThatThrownBy(() -> Apps.start(properties.split(" ")).close())
                    .hasRootCauseInstanceOf(InvalidSettingsException.class)
                    .satisfies(failure -> failure.printStackTrace(System.out));
        } finally {
            System.setOut(console);
        }
        assertThat(log.toString(StandardCharsets.UTF_8))
                .contains("APPLICATION FAILED TO START")
                .doesNotContain("s3cret");
    }

    @Test
    void variablesSetPropertiesAndThoseOfKubernetesAreIgnored() {
        StandardEnvironment environment = new StandardEnvironment();
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        Map<String, Object> variables = Map.of(
                "METASTORE_DATA_DIR", "data",
                "METASTORE_PASSWORD", "s3cret",
                "METASTORE_USERNAME", "a",
                "METASTORE_FLAGS_MAX_TXN_OPS", "9",
                "METASTORE_PORT", "tcp://10.0.0.1:2379");
        environment.getPropertySources().replace(name, new SystemEnvironmentPropertySource(name, variables));

        MetaStoreProperties properties = new Settings().read(environment);

        assertThat(properties.dataDir()).isEqualTo("data");
        assertThat(properties.flags()).containsValue("9");
        assertThat(properties.toString()).doesNotContain("s3cret");
        MemberSettings.builder(properties); // rejects an unknown flag
    }

    @ParameterizedTest
    @ValueSource(strings = {"METASTORE_FLAGS_MAX_TXN_OPS", "METASTORE_FLAGS_MAXTXNOPS"})
    void flagsFollowSpringsPrecedenceInEverySpelling(String variable) {
        StandardEnvironment environment = environment(Map.of(), Map.of("temporary", "true", "flags.max-txn-ops", "1"));
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        environment
                .getPropertySources()
                .replace(name, new SystemEnvironmentPropertySource(name, Map.of(variable, "2")));
        assertThat(new Settings().read(environment).flags()).isEqualTo(Map.of("max-txn-ops", "2"));

        environment.getPropertySources().addFirst(source("arguments", Map.of("flags.max-txn-ops", "3")));
        assertThat(new Settings().read(environment).flags()).isEqualTo(Map.of("max-txn-ops", "3"));

        environment.getPropertySources().addFirst(source("arguments", Map.of("flags.max-txn-ops", "")));
        assertThat(new Settings().read(environment).flags()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "engine, rocksdb",
        "memory-budget, 1GB",
        "timeout, 1s",
        "temporary, true",
        "affects-readiness, false",
        "endpoints, localhost:1",
        "peer-tls.key, a",
        "namespace, a/"
    })
    void emptyValueUnsetsAProperty(String property, String value) throws IOException {
        MetaStoreProperties unset = new Settings().read(environment(Map.of(), Map.of("data-dir", "data")));

        assertThat(new Settings().read(environment(Map.of(property, ""), Map.of("data-dir", "data", property, value))))
                .usingRecursiveComparison()
                .isEqualTo(unset);

        StandardEnvironment mounted = withTree(property, "\n", Map.of("data-dir", "data", property, value));
        assertThat(new Settings().read(mounted)).usingRecursiveComparison().isEqualTo(unset);
        assertThat(Settings.timeout(mounted)).isEqualTo(unset.timeout());
        assertThat(Settings.affectsReadiness(mounted)).isTrue();
    }

    @Test
    void fileOfAConfigTreeHasNoPlaceholders() throws IOException {
        StandardEnvironment mounted = withTree("password", "a${b}", Map.of("temporary", "true", "username", "shop"));

        assertThat(new Settings().read(mounted).password()).isEqualTo("a${b}");
    }

    private StandardEnvironment withTree(String property, String content, Map<String, String> file) throws IOException {
        Files.writeString(directory.resolve("metastore." + property), content);
        StandardEnvironment environment = environment(Map.of(), file);
        environment
                .getPropertySources()
                .addFirst(new ConfigTreePropertySource("tree", directory, Option.AUTO_TRIM_TRAILING_NEW_LINE));
        return environment;
    }

    @ParameterizedTest
    @ValueSource(strings = {"members", "members[0]"})
    void temporaryMemberIgnoresTheClusterOfTheFilesThatItOverrides(String members) {
        Map<String, String> file = Map.of(
                "name",
                "${INSTANCE}",
                members,
                "a=https://127.0.0.1:2380",
                "data-dir",
                "target/${metastore.name}.etcd",
                "engine",
                "rocksdb",
                "peer-secret",
                "${SECRET}",
                "peer-tls.trusted-ca",
                "ca.pem");
        MetaStoreProperties plain = new Settings().read(environment(Map.of("temporary", "true"), Map.of()));

        assertThat(new Settings().read(environment(Map.of("data-dir", "", "temporary", "true"), file)))
                .isEqualTo(plain);
    }

    @Test
    void fileCanBeAPathOrALocation() {
        assertThat(Settings.file("classpath:io/metastore/spring/Apps.class")).isRegularFile();
        assertThat(Settings.file("file:" + directory)).isEqualTo(directory);
        assertThat(Settings.file("io/metastore/spring/Apps.class")).doesNotExist();
    }

    private static StandardEnvironment environment(Map<String, String> arguments, Map<String, String> file) {
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(source("arguments", arguments));
        environment.getPropertySources().addLast(source("file", file));
        return environment;
    }

    private static MapPropertySource source(String name, Map<String, String> properties) {
        Map<String, Object> prefixed = new LinkedHashMap<>();
        properties.forEach((property, value) -> prefixed.put("metastore." + property, value));
        return new MapPropertySource(name, prefixed);
    }

    @Test
    void metadataDescribesTheProperties() throws IOException {
        StringBuilder metadata = new StringBuilder();
        for (var file : Collections.list(
                getClass().getClassLoader().getResources("META-INF/spring-configuration-metadata.json"))) {
            try (InputStream in = file.openStream()) {
                metadata.append(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        assertThat(metadata.toString().lines().filter(line -> line.matches("(?i).*metastore.*")))
                .anyMatch(line -> line.contains("\"metastore.peer-tls.trusted-ca\""))
                .anyMatch(line -> line.contains("\"management.health.metastore.enabled\""))
                .anyMatch(line -> line.contains("\"description\": \"This member's name"));
    }
}
