package io.metastore.server.internal.features.backup;

import static io.metastore.server.config.Subcommands.badArguments;
import static io.metastore.server.config.Subcommands.flagWithValue;
import static io.metastore.server.config.Subcommands.text;
import static io.metastore.server.config.Subcommands.writeOut;

import io.metastore.internal.remote.SnapshotDownload;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.ConnectionOptions;
import io.metastore.server.config.S3Config;
import io.metastore.server.config.Subcommands;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.command.CommandRunner;
import io.metastore.storage.backup.SnapshotStatus;
import io.metastore.storage.bolt.BoltException;
import io.metastore.storage.bolt.BoltFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/**
 * {@code metastore snapshot}: options, texts and exit codes of {@code etcdutl snapshot} (etcd:
 * etcdutl/snapshot_command.go), for MetaStore and etcd snapshots, plus etcdctl's {@code save}.
 */
public final class SnapshotCommand {
    /**
     * The subcommand's name.
     */
    public static final String NAME = "snapshot";

    private SnapshotCommand() {}

    /** Runs the command and returns its exit code. */
    public static int run(List<String> arguments, PrintStream out, PrintStream err) {
        return run(arguments, System.getenv(), out, err);
    }

    /** Runs the command with the {@code ETCDCTL_} variables of the given environment. */
    public static int run(List<String> arguments, Map<String, String> environment, PrintStream out, PrintStream err) {
        return CommandRunner.run(spec(), arguments, out, err, command -> {
            switch (command.commandSpec().name()) {
                case "save" -> save(command, environment, out, err);
                case "status" -> status(command, out, Progress.onTerminal(err));
                default -> restore(command, err);
            }
        });
    }

    private static void save(ParseResult options, Map<String, String> environment, PrintStream out, PrintStream err)
            throws IOException, InterruptedException {
        List<String> files = options.matchedPositionalValue(0, List.of());
        if (files.size() != 1) {
            throw badArguments(options, "snapshot save expects one argument <filename>");
        }
        if (files.getFirst().contains("://")) {
            throw badArguments(options, "snapshot save writes a local file, not the URL " + files.getFirst());
        }
        Map<String, String> variables = ConnectionOptions.variablesForOneMember(options, environment, err);
        save(options, new ConnectionOptions(options, variables), files.getFirst(), out, err);
    }

    private static void save(
            ParseResult options, ConnectionOptions connection, String file, PrintStream out, PrintStream err)
            throws IOException {
        if (connection.endpoints().size() > 1) {
            throw badArguments(
                    options,
                    "snapshot must be requested to one selected node, not multiple [%s]"
                            .formatted(String.join(" ", connection.endpoints())));
        }
        SnapshotSave save = new SnapshotSave(connection, Progress.onTerminal(err));
        String version = save.to(Path.of(file));
        if (!save.isConfirmed()) {
            err.println("Warning: " + SnapshotDownload.UNCONFIRMED_WARNING);
        }
        out.println("Snapshot saved at " + file);
        if (!version.isEmpty()) {
            out.println("Server version " + version);
        }
    }

    private static void status(ParseResult options, PrintStream out, Progress progress) throws IOException {
        Path file = fileOf(options, "stat");
        StatusFormat format = StatusFormat.named(options.matchedOptionValue("--write-out", "simple"))
                .orElseThrow(() -> badArguments(options, "unsupported output format"));
        try (BoltFile database = BoltFile.open(file)) {
            out.print(format.print(statusOf(database, progress)));
        }
    }

    private static SnapshotStatus statusOf(BoltFile database, Progress progress) throws IOException {
        try {
            return SnapshotStatus.of(database, bytes -> {
                if (bytes == 0) {
                    progress.begin("reading", database.totalBytes());
                }
                progress.at(bytes);
            });
        } catch (BoltException corrupt) {
            throw new IOException(
                    "snapshot file integrity check failed. 1 errors found.\n" + corrupt.getMessage(), corrupt);
        } finally {
            progress.end();
        }
    }

    private static void restore(ParseResult options, PrintStream err)
            throws IOException, ConfigException, StartException {
        Progress progress = Progress.onTerminal(err);
        List<String> sources = options.matchedPositionalValue(0, List.of());
        if (sources.size() != 1 || !S3Config.resemblesUrl(sources.getFirst())) {
            Path file = fileOf(options, "open");
            RestoreOptions.restore(options, progress, staging -> file);
            return;
        }
        try (StorageOptions storage = new StorageOptions(options)) {
            Location object = storage.open(sources.getFirst());
            if (object.name().isEmpty() || !object.exists() || object.size() == 0) {
                throw new IOException(
                        "no snapshot at " + object + "; for a continuous backup, use 'metastore backup restore'");
            }
            RestoreOptions.restore(
                    options,
                    progress,
                    staging -> LocalCopy.of(object, staging, progress).path());
        }
    }

    private static Path fileOf(ParseResult options, String operation) throws IOException {
        List<String> files = options.matchedPositionalValue(0, List.of());
        if (files.size() != 1) {
            throw badArguments(
                    options,
                    "snapshot %s requires exactly one argument"
                            .formatted(options.commandSpec().name()));
        }
        Path file = Path.of(files.getFirst());
        if (!Files.exists(file)) {
            throw new IOException(
                    "%s %s: no such file or directory".formatted(operation, file),
                    new NoSuchFileException(file.toString()));
        }
        return file;
    }

    private static CommandSpec spec() {
        CommandSpec save = ConnectionOptions.addTo(
                command("Saves a snapshot of a running member to a file."), "Client URL of the member.");
        CommandSpec status = command(
                        "Prints a snapshot's hash, revision, key count and size, and checks its structure.")
                .addOption(writeOut("simple", "json", "fields", "table"));
        CommandSpec restore = command("Restores a snapshot file or s3:// object into a new member's data directory.")
                .addOption(flagWithValue(
                        "--skip-hash-check",
                        "Ignore the checksum at the end of the file; needed for a file copied from a data directory."))
                .addOption(text(
                        "--initial-memory-map-size",
                        "Ignored, because the database is not memory-mapped.",
                        "10737418240"));
        return Subcommands.group(NAME)
                .addSubcommand("save", save)
                .addSubcommand("status", status)
                .addSubcommand("restore", StorageOptions.addTo(RestoreOptions.addTo(restore)));
    }

    private static CommandSpec command(String description) {
        return Subcommands.command(description)
                .addPositional(PositionalParamSpec.builder()
                        .index("0..*")
                        .arity("0..*")
                        .paramLabel("<filename>")
                        .type(List.class)
                        .auxiliaryTypes(String.class)
                        .description("The snapshot.")
                        .build());
    }
}
