package io.metastore.server.internal.features.backup;

import static io.metastore.server.config.Subcommands.badArguments;
import static io.metastore.server.config.Subcommands.flagWithValue;
import static io.metastore.server.config.Subcommands.option;
import static io.metastore.server.config.Subcommands.text;
import static java.util.stream.Collectors.joining;

import com.google.common.base.CharMatcher;
import io.metastore.server.config.Arguments;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.Options;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** The options that describe the new member in {@code snapshot restore} and {@code backup restore}. */
public final class RestoreOptions {
    private static final String DEFAULT_PEER_URL = "http://localhost:2380";

    private RestoreOptions() {}

    private record Defaults(String name, String dataDir, String walDir, String peerUrls, String cluster) {
        static Defaults of(ParseResult options) throws ConfigException {
            String file = options.matchedOptionValue("--config-file", "");
            if (file.isEmpty()) {
                return new Defaults("default", "", "", DEFAULT_PEER_URL, "default=" + DEFAULT_PEER_URL);
            }
            ServerConfig config;
            try {
                config = ServerConfig.from(Options.of(Arguments.parse(List.of("--config-file=" + file)), Map.of()));
            } catch (Arguments.UsageException invalid) {
                throw badArguments(options, String.valueOf(invalid.getMessage()));
            }
            return new Defaults(
                    config.name(),
                    config.dataDir().toString(),
                    // Inside the member directory it means the default location, also if the restore goes elsewhere.
                    config.walDir()
                            .filter(dir ->
                                    !DataFiles.isWithin(dir, config.dataDir().resolve("member")))
                            .map(Path::toString)
                            .orElse(""),
                    config.advertisePeerUrls().stream().map(URI::toString).collect(joining(",")),
                    config.initialCluster().peerUrlsByName().entrySet().stream()
                            .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
                            .collect(joining(",")));
        }
    }

    public static CommandSpec addTo(CommandSpec command) {
        return command.addOption(text("--data-dir", "Path to the new data directory; default is <name>.etcd.", ""))
                .addOption(text(
                        "--config-file",
                        "The member's configuration file, for the defaults of --name, --data-dir, --wal-dir,"
                                + " --initial-advertise-peer-urls and --initial-cluster."))
                .addOption(text("--wal-dir", "The --wal-dir that the restored member will use, if any.", ""))
                .addOption(text("--name", "Human-readable name for this member.", "default"))
                .addOption(text(
                        "--initial-cluster", "Members of the new cluster, name=url,...", "default=" + DEFAULT_PEER_URL))
                .addOption(text(
                        "--initial-cluster-token",
                        "Token from which the new cluster and member IDs are derived.",
                        "etcd-cluster"))
                .addOption(text("--initial-advertise-peer-urls", "This member's peer URLs.", DEFAULT_PEER_URL))
                .addOption(
                        option(
                                "--bump-revision",
                                Long.class,
                                "0",
                                "Amount to add to a revision of up to 13 digits. The cluster then skips all revisions that it may have used before, unless this is 0."))
                .addOption(
                        flagWithValue(
                                "--mark-compacted",
                                "Mark the history up to the new revision as compacted; required with a positive --bump-revision."));
    }

    /** Creates the member that the options describe, and returns its data directory. */
    public static Path restore(ParseResult options, Progress progress, SnapshotSource source)
            throws IOException, ConfigException, StartException {
        long bump = options.matchedOptionValue("--bump-revision", 0L);
        boolean markCompacted = options.matchedOptionValue("--mark-compacted", false);
        if (bump < 0) {
            throw badArguments(options, "invalid argument \"" + bump + "\" for \"--bump-revision\" flag");
        }
        if ((bump > 0) != markCompacted) {
            throw badArguments(options, "--mark-compacted required if --revision-bump > 0");
        }
        Defaults defaults = Defaults.of(options);
        String name = options.matchedOptionValue("--name", defaults.name());
        String dataDir = options.matchedOptionValue("--data-dir", defaults.dataDir());
        MemberRestore.Settings settings = new MemberRestore.Settings(
                source,
                Path.of(dataDir.isEmpty() ? name + ".etcd" : dataDir),
                Optional.of(options.matchedOptionValue("--wal-dir", defaults.walDir()))
                        .filter(dir -> !dir.isEmpty())
                        .map(Path::of),
                name,
                options.matchedOptionValue("--initial-cluster", defaults.cluster()),
                options.matchedOptionValue("--initial-cluster-token", "etcd-cluster"),
                options.matchedOptionValue("--initial-advertise-peer-urls", defaults.peerUrls()),
                options.matchedOptionValue("--skip-hash-check", false),
                options.hasMatchedOption("--bump-revision") ? OptionalLong.of(bump) : OptionalLong.empty());
        if (CharMatcher.anyOf("\r\n").matchesAnyOf(settings.dataDir() + options.matchedOptionValue("--wal-dir", ""))) {
            throw badArguments(options, "--data-dir or --wal-dir has a line break or a carriage return");
        }
        new MemberRestore(settings, progress).run();
        return settings.dataDir();
    }
}
