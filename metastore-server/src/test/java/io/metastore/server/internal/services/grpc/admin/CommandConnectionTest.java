package io.metastore.server.internal.services.grpc.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.internal.remote.Endpoint;
import io.metastore.server.config.ConnectionOptions;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.internal.features.diagnostics.stats.StatsCommand;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.process.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Connection flags and ETCDCTL_ variables of the subcommands, against a member with mutual TLS and auth. */
@Timeout(60)
@Tag("long")
class CommandConnectionTest {
    private static final String ROOT = "root:" + AuthFixture.ROOT_PASSWORD;

    @TempDir
    static Path directory;

    private static EmbeddedMember member;
    private static TestCa ca;
    private static TestCa otherCa;
    private static TestCa.Issued client;
    private static String endpoint;

    private final Map<String, String> environment = new HashMap<>(Map.of(
            "ETCDCTL_ENDPOINTS", endpoint,
            "ETCDCTL_CACERT", ca.certificate().toString(),
            "ETCDCTL_CERT", client.certificate().toString(),
            "ETCDCTL_KEY", client.key().toString(),
            "ETCDCTL_USER", ROOT));

    enum Command {
        STATS,
        SNAPSHOT_SAVE
    }

    @BeforeAll
    static void start() throws Exception {
        ca = new TestCa(directory, "ca");
        otherCa = new TestCa(directory, "other-ca");
        client = ca.issue("client");
        TestCa.Issued server = ca.issue("server");
        member = EmbeddedMember.start(
                directory.resolve("data"),
                StorageEngine.MEMORY,
                Map.of(
                        Flag.LISTEN_CLIENT_URLS,
                        "https://127.0.0.1:0",
                        Flag.ADVERTISE_CLIENT_URLS,
                        "https://127.0.0.1:0",
                        Flag.CERT_FILE,
                        server.certificate().toString(),
                        Flag.KEY_FILE,
                        server.key().toString(),
                        Flag.CLIENT_CERT_AUTH,
                        "true",
                        Flag.TRUSTED_CA_FILE,
                        ca.certificate().toString()));
        endpoint = member.server().clientEndpoints().get(0);
        new AuthFixture(member.channel()).setUp().enable();
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @ParameterizedTest
    @EnumSource
    void variablesReplaceMissingFlags(Command command) {
        assertThat(run(command)).startsWith("0 Using " + endpoint + " from ETCDCTL_ENDPOINTS");

        environment.put("ETCDCTL_PASSWORD", AuthFixture.ALICE_PASSWORD);
        assertThat(run(command, "--user=alice")).endsWith("Error: etcdserver: permission denied\n");
        assertThat(run(command, "--user=" + ROOT)).startsWith("0 ");
    }

    @ParameterizedTest
    @EnumSource
    void flagsOverrideVariablesAndImplyTls(Command command) {
        environment.replaceAll((name, value) -> "not valid");
        environment.put("ETCDCTL_PASSWORD", "wrong");

        assertThat(run(
                        command,
                        "--endpoint=" + endpoint,
                        "--cacert=" + ca.certificate(),
                        "--cert=" + client.certificate(),
                        "--key=" + client.key(),
                        "--user=" + ROOT))
                .startsWith("0 ");
    }

    @ParameterizedTest
    @EnumSource
    void skipVerifyVariableDoesNotOverrideAnExplicitCa(Command command) {
        environment.remove("ETCDCTL_CACERT");
        environment.put("ETCDCTL_INSECURE_SKIP_TLS_VERIFY", "1");

        assertThat(run(command)).startsWith("0 ");
        assertThat(run(command, "--cacert=" + otherCa.certificate()))
                .startsWith("1 ")
                .contains("TLS handshake with", "unknown authority");
    }

    @ParameterizedTest
    @EnumSource
    void misspelledSchemeDoesNotFallBackToPlaintext(Command command) {
        environment.put("ETCDCTL_ENDPOINTS", "HTTPS://" + endpoint);
        assertThat(run(command)).startsWith("0 ");
        environment.put("ETCDCTL_ENDPOINTS", "htps://" + endpoint);
        assertThat(run(command)).contains("Error: invalid ");
    }

    @ParameterizedTest
    @EnumSource
    void loginOfAnotherEndpointIsIgnoredButItsTlsApplies(Command command) {
        assertThat(run(command, "--endpoint=" + endpoint)).startsWith("1 Warning: ignored ETCDCTL_USER, because");
        assertThat(run(command, "--endpoint=" + endpoint, "--user=" + ROOT)).startsWith("0 ");
    }

    @ParameterizedTest
    @EnumSource
    void loginOfADiscoveredClusterIsIgnored(Command command) {
        environment.remove("ETCDCTL_ENDPOINTS");
        environment.put("ETCDCTL_DISCOVERY_SRV", "example.invalid");

        assertThat(run(command, "--endpoint=https://" + endpoint))
                .startsWith("1 Warning: ignored ")
                .contains("overrides ETCDCTL_DISCOVERY_SRV");
    }

    @ParameterizedTest
    @EnumSource
    void variablesCompleteAnEndpointFlag(Command command) {
        environment.remove("ETCDCTL_ENDPOINTS");
        assertThat(run(command, "--endpoint=https://" + endpoint)).startsWith("0 ");
        assertThat(run(command, "--endpoint=" + endpoint)).startsWith("0 ");

        environment.put("ETCDCTL_PASSWORD", AuthFixture.ROOT_PASSWORD);
        assertThat(run(command, "--endpoint=" + endpoint, "--user=root")).startsWith("0 ");
        assertThat(run(command, "--endpoint=" + endpoint, "--user=alice"))
                .startsWith("1 ")
                .contains("Error: etcdserver: authentication failed");
    }

    @ParameterizedTest
    @EnumSource
    void tlsVariablesRuleOutPlaintextUnlessTheEndpointNamesIt(Command command, @TempDir Path data) throws Exception {
        environment.remove("ETCDCTL_ENDPOINTS");
        Map<Flag, String> plaintext =
                Map.of(Flag.LISTEN_CLIENT_URLS, "http://127.0.0.1:0", Flag.ADVERTISE_CLIENT_URLS, "http://127.0.0.1:0");
        try (EmbeddedMember other = EmbeddedMember.start(data, StorageEngine.MEMORY, plaintext)) {
            String address = other.server().clientEndpoints().get(0);

            assertThat(run(command, "--endpoint=" + address, "--user=" + ROOT)).startsWith("1 ");
            assertThat(run(command, "--endpoint=http://" + address)).startsWith("0 ");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "ETCDCTL_CACERT, ca.crt, https",
        "ETCDCTL_KEY, client.key, https",
        "ETCDCTL_INSECURE_TRANSPORT, false, https",
        "ETCDCTL_INSECURE_SKIP_TLS_VERIFY, yes, https",
        "ETCDCTL_ENDPOINTS, 'HTTPS://a:1,b:1', https",
        "ETCDCTL_ENDPOINTS, 'http://a:1,b:1', http",
        "ETCDCTL_INSECURE_TRANSPORT, true, http",
        "ETCDCTL_INSECURE_SKIP_TLS_VERIFY, false, http"
    })
    void anyRequestForTlsSelectsTheScheme(String variable, String value, String scheme) {
        ParseResult none = new CommandLine(ConnectionOptions.addTo(CommandSpec.create(), "")).parseArgs();

        assertThat(new ConnectionOptions(none, Map.of(variable, value)).urlOf("b:1"))
                .isEqualTo(scheme + "://b:1");
    }

    @Test
    void standbySourceWithoutASchemeUsesTlsBesideAnHttpsOne() {
        assertThat(Endpoint.parseList("a:1, https://b:1,http://c:1", false))
                .extracting(Endpoint::tls)
                .containsExactly(true, true, false);
        assertThat(Endpoint.parseList("a:1,http://c:1", false)).noneMatch(Endpoint::tls);
    }

    @ParameterizedTest
    @EnumSource
    void missingPasswordWithoutATerminalRecommendsTheVariable(Command command) {
        assertThat(run(command, "--user=root"))
                .startsWith("128 ")
                .contains("set ETCDCTL_PASSWORD")
                .doesNotContain("--password", "name:password");
    }

    @Test
    void severalEndpointsInTheVariableNeverSelectTheDefault() {
        environment.put("ETCDCTL_ENDPOINTS", "127.0.0.1:" + FreePorts.next() + ", " + endpoint + ",");

        assertThat(run(Command.SNAPSHOT_SAVE)).startsWith("128 ").contains("one selected node");
        assertThat(run(Command.STATS)).startsWith("0 ").contains("Statistics of the member at https://" + endpoint);
    }

    @Test
    void failedAttemptToNameAClusterNeverSelectsTheDefault() {
        ParseResult empty =
                new CommandLine(ConnectionOptions.addTo(CommandSpec.create(), "")).parseArgs("--endpoints=");
        ParseResult none = new CommandLine(ConnectionOptions.addTo(CommandSpec.create(), "")).parseArgs();

        assertThatThrownBy(() -> new ConnectionOptions(empty, environment)).hasMessage("--endpoints names no endpoint");
        Map.of("ETCDCTL_ENDPOINTS", ",", "ETCDCTL_ENDPOINT", endpoint, "ETCDCTL_DISCOVERY_SRV", "a.test")
                .forEach((name, value) -> {
                    assertThatThrownBy(() -> new ConnectionOptions(none, Map.of(name, value)))
                            .hasMessageStartingWith(name);
                    assertThatThrownBy(() ->
                                    ConnectionOptions.variablesForOneMember(none, Map.of(name, value), System.err))
                            .hasMessageStartingWith(name);
                });
    }

    /** Returns the exit code and the output. */
    private String run(Command command, String... flags) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        List<String> arguments = new ArrayList<>(
                command == Command.STATS
                        ? List.of("prefixes")
                        : List.of("save", directory.resolve("saved.db").toString()));
        arguments.addAll(List.of(flags));
        int code = command == Command.STATS
                ? StatsCommand.run(arguments, environment, out, out)
                : SnapshotCommand.run(arguments, environment, out, out);
        return code + " " + output.toString(UTF_8);
    }
}
