package io.metastore.bench.report;

import io.metastore.bench.cluster.ServerOptions;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.scenario.Profile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code report}. */
final class ReportOptions {
    @Option(names = "--quick", description = "one or two rounds per row, with short sustained and mixed workloads")
    boolean quick;

    @Option(names = "--full", description = "more rounds, with five minutes of sustained load in each")
    boolean full;

    @Option(
            names = "--repeat-seconds",
            description = "time budget per row for repeating the noisiest rows (0; full 120)")
    @Nullable
    Integer repeatSeconds;

    @Option(names = "--profile", hidden = true, description = "moment, quick, standard or full")
    @Nullable
    String profile;

    @Option(names = "--etcd", description = "etcd executable (default: in METASTORE_ETCD_BIN, or from PATH)")
    @Nullable
    Path etcd;

    @Option(names = "--no-etcd", description = "measure MetaStore alone")
    boolean noEtcd;

    @Mixin
    final ServerOptions servers = new ServerOptions();

    @Option(names = "--etcd-arg", description = "extra argument for etcd; repeatable")
    List<String> etcdArguments = new ArrayList<>();

    @Option(
            names = "--endpoint",
            description = "host:port of a running MetaStore to measure alone; compacts its history and deletes its"
                    + " keys under /metastore-bench/")
    @Nullable
    String endpoint;

    @Option(names = "--server-pid", description = "server process whose CPU and memory to report")
    long serverPid;

    @Option(
            names = "--only",
            split = ",",
            description = "measure only the rows with these ID prefixes, or these parts: restart, one-member,"
                    + " three-members, memory-engine, jmh")
    List<String> only = new ArrayList<>();

    @Option(names = "--resume", description = "keep the rows that an unfinished run saved in --work-dir, if any")
    boolean resume;

    @Option(names = "--out", description = "Markdown file; the other files are written next to it (${DEFAULT-VALUE})")
    Path out = Path.of("docs/performance-report.md");

    @Option(names = "--from", description = "render the report from these recorded figures without measuring")
    @Nullable
    Path from;

    @Option(names = "--against", description = "recorded figures of an earlier run to compare each ratio with")
    @Nullable
    Path against;

    void check() {
        if ((quick ? 1 : 0) + (full ? 1 : 0) + (profile == null ? 0 : 1) > 1) {
            throw new IllegalArgumentException("--quick and --full cannot be combined");
        }
        if (endpoint != null && (etcd != null || servers.launcher != null)) {
            throw new IllegalArgumentException("--endpoint cannot be combined with --etcd or --metastore");
        }
        Numbers.requireRange("--repeat-seconds", repeatSeconds, 0, 86_400);
        if (resume && from != null) {
            throw new IllegalArgumentException("--resume and --from cannot be combined");
        }
        if (etcd != null && noEtcd) {
            throw new IllegalArgumentException("--etcd and --no-etcd cannot be combined");
        }
        for (Path figures : Arrays.asList(from, against)) {
            if (figures != null && !Files.isReadable(figures)) {
                throw new IllegalArgumentException("no file " + figures);
            }
        }
        if (!out.toString().endsWith(".md")) {
            throw new IllegalArgumentException("--out must name a .md file, not " + out);
        }
    }

    Profile profile() {
        return Profile.named(profile != null ? profile : quick ? "quick" : full ? "full" : "standard");
    }

    Duration repeatTime() {
        return Duration.ofSeconds(
                repeatSeconds != null ? repeatSeconds : profile().repeatSeconds());
    }

    boolean chosen(String part, String row) {
        return only.isEmpty() || only.contains(part) || only.stream().anyMatch(row::startsWith);
    }

    /** Returns the etcd executable, or empty to measure MetaStore alone. */
    Optional<Path> etcd() {
        if (noEtcd) {
            return Optional.empty();
        }
        if (etcd != null) {
            return Optional.of(etcd.toAbsolutePath());
        }
        String dir = System.getenv("METASTORE_ETCD_BIN");
        return ServerProgram.find(Recording.ETCD, dir == null ? List.of() : List.of(Path.of(dir, Recording.ETCD)));
    }
}
