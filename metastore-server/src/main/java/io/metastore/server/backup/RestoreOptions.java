package io.metastore.server.backup;

import static io.metastore.server.backup.SnapshotCommand.flag;
import static io.metastore.server.backup.SnapshotCommand.text;

import io.metastore.server.config.ConfigException;
import io.metastore.server.data.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** The options that describe the new member in {@code snapshot restore} and {@code backup restore}. */
public final class RestoreOptions {
    private static final String DEFAULT_PEER_URL = "http://localhost:2380";

    private RestoreOptions() {}

    public static CommandSpec addTo(CommandSpec command) {
        return command.addOption(
                        text("--data-dir", null, "Path to the new data directory; default is <name>.etcd.", ""))
                .addOption(text("--wal-dir", null, "The --wal-dir that the restored member will use, if any.", ""))
                .addOption(text("--name", null, "Human-readable name for this member.", "default"))
                .addOption(text(
                        "--initial-cluster",
                        null,
                        "Members of the new cluster, name=url,...",
                        "default=" + DEFAULT_PEER_URL))
                .addOption(text(
                        "--initial-cluster-token",
                        null,
                        "Token from which the new cluster and member IDs are derived.",
                        "etcd-cluster"))
                .addOption(text("--initial-advertise-peer-urls", null, "This member's peer URLs.", DEFAULT_PEER_URL))
                .addOption(OptionSpec.builder("--bump-revision")
                        .type(Long.class)
                        .paramLabel("0")
                        .description("Amount to add to the snapshot's revision.")
                        .build())
                .addOption(flag(
                        "--mark-compacted",
                        "Mark the history up to the new revision as compacted; required with " + "--bump-revision."));
    }

    /** Creates the member that the options describe, and returns its data directory. */
    public static Path restore(ParseResult options, Progress progress, SnapshotSource source)
            throws IOException, ConfigException, StartException {
        CommandLine line = options.commandSpec().commandLine();
        long bump = options.matchedOptionValue("--bump-revision", 0L);
        boolean markCompacted = options.matchedOptionValue("--mark-compacted", false);
        if (bump < 0) {
            throw new CommandLine.ParameterException(
                    line, "invalid argument \"" + bump + "\" for \"--bump-revision\" flag");
        }
        if ((bump > 0) != markCompacted) {
            throw new CommandLine.ParameterException(line, "--mark-compacted required if --revision-bump > 0");
        }
        String name = options.matchedOptionValue("--name", "default");
        String dataDir = options.matchedOptionValue("--data-dir", "");
        MemberRestore.Settings settings = new MemberRestore.Settings(
                source,
                Path.of(dataDir.isEmpty() ? name + ".etcd" : dataDir),
                Optional.of(options.matchedOptionValue("--wal-dir", ""))
                        .filter(dir -> !dir.isEmpty())
                        .map(Path::of),
                name,
                options.matchedOptionValue("--initial-cluster", "default=" + DEFAULT_PEER_URL),
                options.matchedOptionValue("--initial-cluster-token", "etcd-cluster"),
                options.matchedOptionValue("--initial-advertise-peer-urls", DEFAULT_PEER_URL),
                options.matchedOptionValue("--skip-hash-check", false),
                bump);
        new MemberRestore(settings, progress).run();
        return settings.dataDir();
    }
}
