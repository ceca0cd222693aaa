package io.metastore.bench.production;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replaces the Go driver with a script. CI's load test runs the real one. */
@Timeout(60)
@Tag("long")
class InterfacesCommandTest {
    private static final String DRIVER = """
            case "$*" in
              */etcd) echo readyz-per-s 100; echo probes-peak-rss-mib 400 ;;
              *) echo readyz-per-s 250; echo probes-peak-rss-mib 300; echo bulk-peak-rss-mib 900 ;;
            esac
            """;

    @TempDir
    private Path dir;

    private Path script(String name, String body) throws IOException {
        Path file = Files.writeString(dir.resolve(name), "#!/bin/sh\n" + body);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private CommandRun run(String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "interfaces",
                "--rounds=1",
                "--driver=" + script("driver", DRIVER),
                "--etcd=" + script("etcd", ""),
                "--metastore=" + script("metastore", ""),
                "--work-dir=" + dir));
        arguments.addAll(List.of(options));
        return CommandRun.of(arguments);
    }

    @Test
    void printsThroughputAndPeakMemoryBesideEtcd() throws IOException {
        CommandRun run = run();

        assertThat(run.exitCode()).isZero();
        assertThat(run.out())
                .contains("| `readyz` | 100 | 250 | 2.50 |", "| `probes` | 400 | 300 | 0.75 |")
                .doesNotContain("json-get");
    }

    @Test
    void memoryLimitAppliesOnlyToMetaStoreWithLittleData() throws IOException {
        assertThat(run("--max-rss-mib=300").exitCode()).isZero();

        CommandRun run = run("--max-rss-mib=299");

        assertThat(run.exitCode()).isOne();
        assertThat(run.out()).contains("FAILED: probes: a peak RSS of 300 MiB exceeds 299");
    }

    @Test
    void rejectsAnUnknownGroup() throws IOException {
        assertThat(run("--groups=probe").err()).contains("--groups must be among [gateway, probes");
    }
}
