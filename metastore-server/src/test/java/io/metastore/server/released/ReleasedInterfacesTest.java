package io.metastore.server.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.io.Resources;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Arguments;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.internal.features.diagnostics.stats.StatsCommand;
import io.metastore.server.internal.features.standby.command.StandbyCommand;
import io.metastore.server.internal.process.cli.OfflineCommand;
import io.metastore.server.internal.services.http.RawHttp;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the documented flags, subcommands and HTTP routes listed in {@code released/interfaces.txt}. */
@Timeout(120)
class ReleasedInterfacesTest {
    @Test
    void everyReleasedFlagIsDefined() throws IOException {
        assertThat(isDefined("--no-such-flag")).isFalse();
        assertThat(released("flag")).allMatch(words -> isDefined(words.get(0)));
    }

    private static boolean isDefined(String flag) {
        return !String.valueOf(catchThrowable(() -> Arguments.parse(List.of(flag))))
                .contains("not defined");
    }

    @Test
    void everyReleasedSubcommandKeepsItsOptions() throws IOException {
        for (List<String> words : released("command")) {
            ByteArrayOutputStream help = new ByteArrayOutputStream();
            PrintStream out = new PrintStream(help, true, UTF_8);
            List<String> line = List.of(words.get(1), "--help");

            int exitCode = switch (words.get(0)) {
                case SnapshotCommand.NAME -> SnapshotCommand.run(line, out, out);
                case StatsCommand.NAME -> StatsCommand.run(line, out, out);
                case BackupCommand.NAME -> BackupCommand.run(line, out, out);
                case StandbyCommand.NAME -> StandbyCommand.run(line, out, out);
                default -> {
                    assertThat(OfflineCommand.NAMES).contains(words.get(0));
                    yield OfflineCommand.run(List.of(words.get(0), "--help"), out, out);
                }
            };

            assertThat(exitCode).as("%s", words).isZero();
            assertThat(help.toString(UTF_8).split("[^\\w-]+")).containsAll(words);
        }
    }

    @Test
    void everyReleasedRouteIsServed(@TempDir Path directory) throws Exception {
        try (MetaStoreServer server = MetaStoreServer.builder()
                .dataDir(directory)
                .engine(StorageEngine.MEMORY)
                .option(Flag.TRAFFIC_SAMPLING, "16")
                .option(Flag.ENABLE_CONSOLE, "true")
                .build()
                .start()) {
            assertThat(isServed(server, "POST", "/v3/kv/missing")).isFalse();
            assertThat(isServed(server, "GET", "/metastore/stats/missing")).isFalse();
            assertThat(isServed(server, "GET", "/missing")).isFalse();
            assertThat(isServed(server, "POST", "/console/api/missing")).isFalse();
            assertThat(isServed(server, "POST", "/console/v3/missing")).isFalse();
            for (List<String> route : released("route")) {
                assertThat(isServed(server, route.get(0), route.get(1)))
                        .as("%s", route)
                        .isTrue();
            }
        }
    }

    private static boolean isServed(MetaStoreServer server, String method, String path) throws IOException {
        try (RawHttp http = new RawHttp(server.clientEndpoints().get(0))) {
            if (method.equals("GET")) {
                return http.exchange(method, path, Map.of(), new byte[0]).status() == 200;
            }
            // The timeout closes streams. A served route returns 404 too, with etcd's text, for a missing lease or
            // member.
            var response = http.exchange(
                    method, path, Map.of("Grpc-Timeout", "300m", "X-MetaStore-Console", "1"), "{}".getBytes(UTF_8));
            return response.status() != 501
                    && response.status() != 403
                    && (response.status() != 404 || response.body().contains("etcdserver:"));
        }
    }

    private static List<List<String>> released(String kind) throws IOException {
        List<List<String>> entries =
                Resources.readLines(Resources.getResource("released/interfaces.txt"), UTF_8).stream()
                        .filter(line -> line.startsWith(kind + " "))
                        .map(line -> List.of(line.substring(kind.length() + 1).split(" ")))
                        .toList();
        assertThat(entries).isNotEmpty();
        return entries;
    }
}
