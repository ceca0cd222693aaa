package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The expected messages are those of etcd 3.7. {@code FlagsIT} compares them with a real etcd's. */
@Timeout(10)
class ArgumentsTest {

    private static Arguments parse(String... line) throws Exception {
        return Arguments.parse(List.of(line));
    }

    private static List<String> warnings(String... line) throws Exception {
        return Options.of(parse(line), Map.of()).warnings();
    }

    @Test
    void acceptsGoFlagSyntax() throws Exception {
        for (List<String> line : List.of(
                List.of("--name=a=b"),
                List.of("-name=a=b"),
                List.of("--name", "a=b"),
                List.of("-name", "a=b"),
                List.of("--name", "x", "-name", "a=b"),
                List.of("--unsafe-no-fsync", "--name", "a=b", "--"))) {
            assertThat(Arguments.parse(line).values()).containsEntry(Flag.NAME, "a=b");
        }
        assertThat(parse("--name", "--version").values()).containsEntry(Flag.NAME, "--version");
        assertThat(parse("--name=").values()).containsEntry(Flag.NAME, "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --no-such=1                         | flag provided but not defined: -no-such
            -no-such                            | flag provided but not defined: -no-such
            --nam=x                             | flag provided but not defined: -nam
            --name                              | flag needs an argument: -name
            --heartbeat-interval=abc            | invalid value "abc" for flag -heartbeat-interval: parse error
            --max-txn-ops=-1                    | invalid value "-1" for flag -max-txn-ops: parse error
            --quota-backend-bytes=99999999999999999999 | invalid value "99999999999999999999" for flag -quota-backend-bytes: value out of range
            --unsafe-no-fsync=maybe             | invalid boolean value "maybe" for -unsafe-no-fsync: parse error
            --grpc-keepalive-interval=5         | invalid value "5" for flag -grpc-keepalive-interval: parse error
            --feature-gates=Foo=true            | invalid value "Foo=true" for flag -feature-gates: unrecognized feature gate: Foo
            --feature-gates=AllAlpha            | invalid value "AllAlpha" for flag -feature-gates: missing bool value for AllAlpha
            --listen-client-urls=unix:a         | invalid value "unix:a" for flag -listen-client-urls: URL does not name a socket: unix:a
            --listen-client-urls=ftp://[::1]:1  | invalid value "ftp://[::1]:1" for flag -listen-client-urls: URL scheme must be http, https, unix, or unixs: ftp://[::1]:1
            --listen-peer-urls=127.0.0.1:2380   | invalid value "127.0.0.1:2380" for flag -listen-peer-urls: URL scheme must be http, https, unix, or unixs: 127.0.0.1:2380
            --listen-peer-urls=http://[::1]     | invalid value "http://[::1]" for flag -listen-peer-urls: URL address does not have the form "host:port": http://[::1]
            --listen-peer-urls=http://[::1]:1/x | invalid value "http://[::1]:1/x" for flag -listen-peer-urls: URL must not contain a path: http://[::1]:1/x
            --initial-cluster-state=foo         | invalid value "foo" for flag -initial-cluster-state: invalid value
            --initial-cluster-state=            | invalid value "" for flag -initial-cluster-state: invalid value
            --discovery-fallback=foo            | invalid value "foo" for flag -discovery-fallback: invalid value
            ---name=x                           | bad flag syntax: ---name=x
            --=x                                | bad flag syntax: --=x
            -=                                  | bad flag syntax: -=
            """)
    void invalidFlagIsAUsageErrorWithTheGoMessage(String argument, String text) {
        assertThatThrownBy(() -> parse(argument))
                .isInstanceOf(Arguments.UsageException.class)
                .hasMessageStartingWith(text);
    }

    @ParameterizedTest
    @EnumSource(Flag.class)
    void parseErrorShowsValuesThatTheFlagAccepts(Flag flag) throws Exception {
        String prefix = "--" + flag.flagName() + "=";
        if (flag.kind() == FlagKind.TEXT || flag.kind() == FlagKind.LIST) {
            assertThat(parse(prefix + "?").values()).containsEntry(flag, "?");
            return;
        }
        String message = catchThrowable(() -> parse(prefix + "?")).getMessage();

        assertThat(message).contains("; expected ");
        for (String example :
                message.replaceFirst(".*; expected (.* such as )?", "").split(", | or ", -1)) {
            assertThat(parse(prefix + example).values()).containsKey(flag);
        }
    }

    @Test
    void parseErrorNamesTheUnitOfAnInteger() {
        assertThatThrownBy(() -> parse("--election-timeout=1s"))
                .hasMessageEndingWith("parse error; expected an integer of milliseconds such as 1000");
    }

    @Test
    void retentionsAcceptDays() throws Exception {
        ServerConfig config = ServerConfig.from(Options.of(
                parse("--backup-dir=b", "--backup-retention=7d", "--auto-compaction-retention=1d12h"), Map.of()));

        assertThat(config.backup().orElseThrow().retention()).isEqualTo(Duration.ofDays(7));
        assertThat(config.autoCompaction()).isEqualTo(new AutoCompaction.Periodic(Duration.ofHours(36)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "--name|a|x", "--unsafe-no-fsync|x", "--|x", "-|"})
    void argumentAfterTheFlagsIsNotAFlag(String line) {
        assertThatThrownBy(() -> parse(line.split("\\|")))
                .isInstanceOf(ConfigException.class)
                .hasMessageMatching("\"[x-]\" is not a valid flag");
    }

    @Test
    void aListOfUrlsMayBeEmpty() throws Exception {
        assertThat(parse("--listen-metrics-urls=").values()).containsEntry(Flag.LISTEN_METRICS_URLS, "");
    }

    @Test
    void acceptsEverySpellingOfHelpAndVersion() throws Exception {
        for (String help : List.of("-h", "--h", "-help", "--help")) {
            assertThat(parse("--name=x", help, "anything").isHelpAsked()).isTrue();
        }
        assertThat(parse("-version").isVersionAsked()).isTrue();
        assertThat(parse("--version=false").isVersionAsked()).isFalse();
    }

    @Test
    void oldFlagNamesAreAliases() throws Exception {
        assertThat(parse("--experimental-watch-progress-notify-interval=5s").values())
                .containsEntry(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL, "5s");
        assertThat(warnings("--experimental-watch-progress-notify-interval=5s"))
                .containsExactly("--experimental-watch-progress-notify-interval was renamed to"
                        + " --watch-progress-notify-interval in etcd 3.6");
        assertThat(parse("--experimental-enable-lease-checkpoint", "--experimental-initial-corrupt-check=true")
                        .values())
                .containsEntry(Flag.FEATURE_GATES, "LeaseCheckpoint=true,InitialCorruptCheck=true");
        assertThat(warnings("--enable-v2=true")).singleElement().asString().contains("--enable-v2 has no effect");
        assertThat(warnings("--cluster-active-size=9"))
                .singleElement()
                .asString()
                .contains("has no effect");
    }

    @Test
    void repeatedFeatureGateFlagsAreMerged() throws Exception {
        String both = "InitialCorruptCheck=true,LeaseCheckpoint=true";
        Arguments twice = parse("--feature-gates=InitialCorruptCheck=true", "--feature-gates=LeaseCheckpoint=true");
        assertThat(twice.values()).containsEntry(Flag.FEATURE_GATES, both);
        Arguments mixed = parse("--experimental-initial-corrupt-check", "--feature-gates=LeaseCheckpoint=true");
        assertThat(mixed.values()).containsEntry(Flag.FEATURE_GATES, both);
    }

    @Test
    void ignoredSettingsAreReported() throws Exception {
        assertThat(warnings("--backend-batch-limit=5"))
                .containsExactly("--backend-batch-limit has no effect: the storage engine is not bbolt");
        assertThat(warnings("--feature-gates=InitialCorruptCheck=true,PriorityRequest=true"))
                .containsExactly("feature gate PriorityRequest has no effect: all requests have the same priority");
        assertThat(warnings("--max-snapshots=5"))
                .containsExactly("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
        assertThat(warnings("--v2-deprecation=write-only"))
                .containsExactly("--v2-deprecation is deprecated and scheduled for removal in v3.8."
                        + " The default value is enforced, ignoring user input.");
        assertThat(warnings("--pre-vote", "--compact-hash-check-time=60s", "--backend-batch-limit=0"))
                .as("warnings for flags set to their defaults")
                .isEmpty();
    }

    private static List<Flag> flagsOf(FlagEffect.Kind kind) {
        return Arrays.stream(Flag.values())
                .filter(flag -> flag.effect().kind() == kind)
                .toList();
    }

    private static String setToSomethingElse(Flag flag) {
        String other = switch (flag.kind()) {
            case BOOL -> flag.defaultValue().equals("true") ? "false" : "true";
            case DURATION -> "77s";
            default -> "7";
        };
        return "--" + flag.flagName() + "=" + other;
    }

    @Test
    void everyIgnoredFlagIsReportedAndHarmless() throws Exception {
        for (Flag flag : flagsOf(FlagEffect.Kind.NONE)) {
            Options options = Options.of(parse(setToSomethingElse(flag)), Map.of());

            assertThat(options.warnings())
                    .contains("--%s has no effect: %s"
                            .formatted(flag.flagName(), flag.effect().why()));
            assertThat(ServerConfig.from(options)).isEqualTo(ServerConfig.from(Options.of(parse(), Map.of())));
        }
    }

    @Test
    void everyIgnoredGateIsReported() throws Exception {
        for (FeatureGates.Gate gate : FeatureGates.Gate.values()) {
            String expectedWarning = "feature gate %s has no effect: %s"
                    .formatted(gate.gateName(), gate.effect().why());
            List<String> logged = warnings("--feature-gates=" + gate.gateName() + "=" + !gate.byDefault());

            assertThat(logged)
                    .isEqualTo(gate.effect().kind() == FlagEffect.Kind.NONE ? List.of(expectedWarning) : List.of());
        }
    }

    @Test
    void rejectsSettingsThatAreUnsafeToIgnore() {
        for (Flag flag : flagsOf(FlagEffect.Kind.REFUSED)) {
            assertThatThrownBy(() -> ServerConfig.from(Options.of(parse(setToSomethingElse(flag)), Map.of())))
                    .as(flag.flagName())
                    .isInstanceOf(ConfigException.class)
                    .hasMessageContaining("--" + flag.flagName() + " cannot be set: "
                            + flag.effect().why());
        }
    }

    @Test
    void individualGatesOverrideGroups() {
        FeatureGates gates = FeatureGates.parse("LeaseCheckpoint=false,AllAlpha=true,AllBeta=false");

        assertThat(gates.isOn(FeatureGates.Gate.LEASE_CHECKPOINT)).isFalse();
        assertThat(gates.isOn(FeatureGates.Gate.PRIORITY_REQUEST)).isTrue();
        assertThat(gates.isOn(FeatureGates.Gate.FAST_LEASE_KEEP_ALIVE)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "ETCD_HEARTBEAT_INTERVAL, abc, invalid value \"abc\" for ETCD_HEARTBEAT_INTERVAL: parse error",
        "ETCD_FEATURE_GATES, Foo=true, invalid value \"Foo=true\" for ETCD_FEATURE_GATES: unrecognized feature gate: Foo"
    })
    void invalidVariableIsRejectedWithEtcdsMessage(String variable, String value, String text) {
        assertThatThrownBy(() -> Options.of(parse(), Map.of(variable, value)))
                .isInstanceOf(ConfigException.class)
                .hasMessageStartingWith(text + "; expected ");
    }

    @Test
    void everyFlagHasAnEnvironmentVariable() throws Exception {
        for (Flag flag : Flag.values()) {
            if (flag.group() == FlagGroup.START) {
                continue;
            }
            String value = flag.defaultValue().isEmpty() ? "x" : flag.defaultValue();
            if (flag.kind() == FlagKind.DURATION) {
                value = "1s";
            } else if (flag.kind() == FlagKind.GATES) {
                value = "AllBeta=true";
            } else if (flag.kind() == FlagKind.URLS) {
                value = "http://127.0.0.1:1";
            }
            assertThat(Options.of(parse(), Map.of(flag.environmentName(), value))
                            .get(flag))
                    .isEqualTo(value);
        }
        assertThat(Options.of(parse(), Map.of("ETCD_NAME", "")).isSet(Flag.NAME))
                .isFalse();
        assertThat(Options.of(parse(), Map.of("ETCD_EXPERIMENTAL_MAX_LEARNERS", "2"))
                        .get(Flag.MAX_LEARNERS))
                .isEqualTo("2");
    }

    @ParameterizedTest
    @CsvSource({
        "ETCD_CONFIG, a.conf",
        "ETCD_ENABLE_V2, yes",
        "ETCD_PROXY_DIAL_TIMEOUT, 1s",
        "ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME, daily",
        "ETCD_EXPERIMENTAL_MAX_LEARNERS, 9",
        "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK, false"
    })
    void leftoverVariableOnlyLogsAWarning(String name, String value) throws Exception {
        Options options = Options.of(
                Arguments.parse(List.of("--max-learners=2", "--feature-gates=InitialCorruptCheck=true")),
                Map.of(name, value));

        assertThat(options.values())
                .isEqualTo(Map.of(Flag.MAX_LEARNERS, "2", Flag.FEATURE_GATES, "InitialCorruptCheck=true"));
        assertThat(options.warnings()).singleElement().asString().contains(name);
    }
}
