package io.metastore.server.internal.features.backup.continuous.restore;

import static io.metastore.server.config.Subcommands.badArguments;
import static io.metastore.server.config.Subcommands.flag;
import static io.metastore.server.config.Subcommands.option;
import static io.metastore.server.config.Subcommands.required;

import io.metastore.internal.remote.CommandClient;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.ConnectionOptions;
import io.metastore.server.config.Subcommands;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.RestoreOptions;
import io.metastore.server.internal.features.backup.StorageOptions;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.undo.Undo;
import io.metastore.server.internal.features.backup.undo.UndoPlan;
import io.metastore.server.internal.features.command.CommandRunner;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code metastore backup}: inspects and restores the files that {@code --backup-dir} receives. */
public final class BackupCommand {
    public static final String NAME = "backup";

    private static final int DEFAULT_LIMIT = 20;
    private static final String DELETION_ROW = "%-14s %-25s %-10s %s%n";

    private final ParseResult options;
    private final List<Location> directories = new ArrayList<>();
    private final PrintStream out;
    private final PrintStream err;
    private final Progress progress;

    private BackupCommand(ParseResult options, PrintStream out, PrintStream err) {
        this.options = options;
        this.out = out;
        this.err = err;
        this.progress = Progress.onTerminal(err);
    }

    /** Runs the command and returns its exit code. */
    public static int run(List<String> arguments, PrintStream out, PrintStream err) {
        return CommandRunner.run(
                spec(), arguments, out, err, options -> new BackupCommand(options, out, err).execute());
    }

    private void execute() throws IOException, ConfigException, StartException {
        try (StorageOptions storage = new StorageOptions(options)) {
            for (String argument : options.matchedPositionalValue(0, List.<String>of())) {
                directories.addAll(storage.openAll(argument));
            }
            switch (options.commandSpec().name()) {
                case "list" -> list(false);
                case "verify" -> list(true);
                case "deletes" -> deletes();
                case "undo" -> undo();
                case "export" -> export();
                default -> restore();
            }
        }
    }

    private void list(boolean verify) throws IOException {
        String timeline = reader().timeline();
        Catalog catalog = Catalog.read(directories, verify, progress);
        CatalogReport report = new CatalogReport(catalog, out);
        report.printSpans();
        catalog.problems().forEach(this::warn);
        catalog.omissions().forEach(this::warn);
        if (verify) {
            report.printVerdict(new Ancestry(catalog, timeline));
        }
    }

    private BackupReader reader() {
        String timeline = options.matchedOptionValue("--timeline", Ancestry.CURRENT);
        if (options.hasMatchedOption("--timeline")
                && !Ancestry.isId(timeline)
                && !timeline.matches("0*[1-9]\\d{0,8}")) {
            throw badArguments(options, "--timeline must be positive, or an ID from 'backup list'");
        }
        return new BackupReader(directories, timeline, progress, this::warn);
    }

    private Path tempDir() {
        return options.matchedOptionValue("--temp-dir", Path.of(System.getProperty("java.io.tmpdir")));
    }

    private void deletes() throws IOException {
        int limit = options.matchedOptionValue("--limit", DEFAULT_LIMIT);
        if (limit < 1) {
            throw badArguments(options, "--limit must be positive");
        }
        long since = options.hasMatchedOption("--since") ? time("--since") : 0;
        DeleteSearch search = reader().read(ancestry -> {
            DeleteSearch attempt = new DeleteSearch(options.matchedOptionValue("--prefix", ""), since, limit);
            attempt.search(ancestry, tempDir(), progress);
            ancestry.catalog().omissions().forEach(this::warn);
            return attempt;
        });
        out.printf(Locale.ROOT, DELETION_ROW, "REVISION", "TIME", "DELETED", "FIRST KEY");
        search.found()
                .forEach((deletion, millis) -> out.printf(
                        Locale.ROOT,
                        DELETION_ROW,
                        deletion.revision(),
                        Instant.ofEpochMilli(millis),
                        deletion.keys(),
                        deletion.firstKey()));
        if (search.omitted() > 0) {
            warn("showing the largest " + limit + " of " + (limit + search.omitted())
                    + " revisions that deleted keys; raise --limit, or narrow with --prefix or --since");
        }
    }

    private void undo() throws IOException {
        long revision = options.matchedOptionValue("--revision", 0L);
        if (revision < 2) {
            throw badArguments(options, "--revision must be at least 2, the first that changes a key");
        }
        String prefix = options.matchedOptionValue("--prefix", "");
        UndoPlanner planner = new UndoPlanner(revision, KeyRange.ofPrefix(Key.of(prefix)), tempDir(), progress);
        try (CommandClient client = new ConnectionOptions(options, System.getenv()).connect()) {
            Undo undo = new Undo(client, options.matchedOptionValue("--apply", false), out, progress, this::warn);
            try (UndoPlan plan = reader().read(ancestry -> planner.plan(ancestry, undo.sameClusterCheck()))) {
                undo.run(plan, options.matchedOptionValue("--skip-cluster-check", false));
            }
        }
    }

    private void export() throws IOException {
        Export export = new Export(reader(), target());
        Path file = options.matchedOption("--output").getValue();
        if (!Files.isDirectory(file.resolveSibling("."))) {
            throw new IOException("the directory of " + file + " does not exist");
        }
        if (Files.exists(file)) {
            throw new IOException(file + " already exists");
        }
        export(export, file);
        out.println("Snapshot saved at " + file);
    }

    private void export(Export export, Path file) throws IOException {
        Target.Point point = export.to(file);
        out.println(
                "Rebuilt revision " + point.revision() + " from " + point.span().directory());
    }

    private void restore() throws IOException, ConfigException, StartException {
        Export export = new Export(reader(), target());
        Path dataDir = RestoreOptions.restore(options, progress, staging -> {
            Path file = staging.resolve("snapshot.db");
            export(export, file);
            return file;
        });
        out.println("Restored into " + dataDir);
    }

    private Optional<Target> target() {
        if (options.hasMatchedOption("--to-revision") && options.hasMatchedOption("--to-time")) {
            throw badArguments(options, "pass only one of --to-revision and --to-time");
        }
        if (options.hasMatchedOption("--to-time")) {
            return Optional.of(new Target.AtTime(time("--to-time")));
        }
        if (!options.hasMatchedOption("--to-revision")) {
            return Optional.empty();
        }
        long revision = options.matchedOptionValue("--to-revision", 0L);
        if (revision < 1) {
            throw badArguments(options, "--to-revision must be positive");
        }
        return Optional.of(new Target.AtRevision(revision));
    }

    private long time(String option) {
        String text = options.matchedOptionValue(option, "");
        try {
            return TimeArgument.parse(text, Instant.now()).toEpochMilli();
        } catch (IllegalArgumentException | ArithmeticException invalid) {
            throw badArguments(options, option + ": " + invalid.getMessage());
        }
    }

    private void warn(String problem) {
        err.println("Warning: " + problem);
    }

    private static CommandSpec spec() {
        CommandSpec deletes = command("Lists the revisions that deleted the most keys.")
                .addOption(timeline())
                .addOption(option("--prefix", String.class, "<prefix>", "Count only keys with this prefix."))
                .addOption(option("--since", String.class, "<time>", "Search from this time on, such as '2h ago'."))
                .addOption(option(
                        "--limit", Integer.class, "<n>", "Number of revisions; default is " + DEFAULT_LIMIT + "."))
                .addOption(tempDirOption());
        CommandSpec export = withTarget(command("Saves the latest state, a revision or a time as a snapshot file."))
                .addOption(required(option("--output", Path.class, "<file>", "The new file.")));
        return Subcommands.group(NAME)
                .addSubcommand("list", command("Lists the restorable revisions and times."))
                .addSubcommand(
                        "verify",
                        command("Checks every file, and fails on corruption or a gap.")
                                .addOption(timeline()))
                .addSubcommand("deletes", deletes)
                .addSubcommand("undo", undoSpec())
                .addSubcommand("export", export)
                .addSubcommand(
                        "restore",
                        RestoreOptions.addTo(
                                withTarget(
                                        command(
                                                "Restores the latest state, a revision or a time into a new member's data directory."))));
    }

    private static CommandSpec command(String description) {
        return StorageOptions.addTo(Subcommands.command(description))
                .addPositional(PositionalParamSpec.builder()
                        .index("0..*")
                        .arity("1..*")
                        .required(true)
                        .paramLabel("<dir>")
                        .type(List.class)
                        .auxiliaryTypes(String.class)
                        .description("Backup directories or s3:// URLs, or those of members or chains in them.")
                        .build());
    }

    private static CommandSpec withTarget(CommandSpec spec) {
        return spec.addOption(timeline())
                .addOption(option("--to-revision", Long.class, "<n>", "The last revision to include."))
                .addOption(option(
                        "--to-time", String.class, "<time>", "A time such as 2026-01-31T09:30:00Z or '10m ago'."));
    }

    private static CommandSpec undoSpec() {
        return ConnectionOptions.addTo(
                        command("Reverses one revision on a live cluster."), "Client URLs of the cluster.")
                .addOption(required(option("--revision", Long.class, "<n>", "The revision to reverse.")))
                .addOption(option("--prefix", String.class, "<prefix>", "Reverse only keys with this prefix."))
                .addOption(flag("--apply", "Write the changes; default is to print the plan."))
                .addOption(flag("--skip-cluster-check", "Accept a cluster ID or history that is not in the backup."))
                .addOption(timeline())
                .addOption(tempDirOption());
    }

    private static OptionSpec tempDirOption() {
        return option("--temp-dir", Path.class, "<dir>", "Directory for a temporary copy of the store.");
    }

    private static OptionSpec timeline() {
        return option(
                "--timeline",
                String.class,
                "<n>",
                "A timeline's number or ID from 'backup list'; default is the current one.");
    }
}
