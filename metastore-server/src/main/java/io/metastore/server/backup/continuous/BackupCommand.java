package io.metastore.server.backup.continuous;

import io.metastore.server.backup.Progress;
import io.metastore.server.backup.RestoreOptions;
import io.metastore.server.backup.Sizes;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.Subcommands;
import io.metastore.server.data.DataDirectory;
import io.metastore.server.data.StartException;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.state.UnreadableEntryException;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** {@code metastore backup}: inspects and restores the files that {@code --backup-dir} receives. */
public final class BackupCommand {
    public static final String NAME = "backup";

    private static final int EXIT_ERROR = 1;
    private static final int EXIT_BAD_ARGUMENTS = 128;
    private static final int DEFAULT_LIMIT = 20;
    private static final String SPAN_ROW = "%-14s %-14s %-25s %-25s %-10s %-8s %s%n";
    private static final String DELETION_ROW = "%-14s %-25s %-10s %s%n";

    private final ParseResult options;
    private final List<Path> directories;
    private final PrintStream out;
    private final PrintStream err;
    private final Progress progress;

    private BackupCommand(ParseResult options, PrintStream out, PrintStream err) {
        this.options = options;
        this.directories = options.matchedPositionalValue(0, List.of());
        this.out = out;
        this.err = err;
        this.progress = Progress.onTerminal(err);
    }

    /** Runs the command and returns its exit code. */
    public static int run(List<String> arguments, PrintStream out, PrintStream err) {
        try {
            ParseResult options = Subcommands.parse(spec(), arguments, out).orElse(null);
            if (options != null) {
                BackupCommand command = new BackupCommand(options, out, err);
                switch (options.commandSpec().name()) {
                    case "list" -> command.list(false);
                    case "verify" -> command.verify();
                    case "deletes" -> command.deletes();
                    case "export" -> command.export();
                    default -> command.restore();
                }
            }
            return 0;
        } catch (CommandLine.ParameterException wrong) {
            err.println("Error: " + wrong.getMessage());
            return EXIT_BAD_ARGUMENTS;
        } catch (IOException failure) {
            err.println("Error: " + DataDirectory.reasonOf(failure));
            return EXIT_ERROR;
        } catch (UncheckedIOException
                | ConfigException
                | StartException
                | EngineException
                | UnreadableEntryException failure) {
            err.println("Error: " + failure.getMessage());
            return EXIT_ERROR;
        }
    }

    private Catalog list(boolean verify) throws IOException {
        Catalog catalog = Catalog.read(directories, verify, progress);
        out.printf(
                Locale.ROOT,
                SPAN_ROW,
                "FROM REVISION",
                "TO REVISION",
                "FROM TIME",
                "TO TIME",
                "SNAPSHOTS",
                "SIZE",
                "CHAIN");
        for (Span span : catalog.spans()) {
            List<InSync> periods = span.periods();
            out.printf(
                    Locale.ROOT,
                    SPAN_ROW,
                    span.first().revision(),
                    span.last().revision(),
                    periods.isEmpty()
                            ? "-"
                            : Instant.ofEpochMilli(periods.get(0).from()),
                    periods.isEmpty()
                            ? "-"
                            : Instant.ofEpochMilli(
                                    periods.get(periods.size() - 1).until()),
                    span.snapshots().size(),
                    Sizes.human(span.bytes()),
                    span.directory());
        }
        catalog.problems().forEach(this::warn);
        catalog.omissions().forEach(this::warn);
        return catalog;
    }

    private void verify() throws IOException {
        Catalog catalog = list(true);
        long last = catalog.spans().stream()
                .mapToLong(span -> span.last().revision())
                .max()
                .orElseThrow(() -> new IOException("no revision is restorable"));
        if (!catalog.problems().isEmpty()) {
            throw new IOException("files are corrupt or missing; the last restorable revision is " + last);
        }
        Catalog.Gap gap = catalog.firstLoss().orElse(null);
        if (gap != null) {
            throw new IOException(gap.describe() + "; the last restorable revision before them is " + gap.before());
        }
        out.println("All files are intact; the last restorable revision is " + last);
    }

    private void deletes() throws IOException {
        int limit = options.matchedOptionValue("--limit", DEFAULT_LIMIT);
        if (limit < 1) {
            throw badArguments("--limit must be positive");
        }
        DeleteSearch search = new DeleteSearch(
                options.matchedOptionValue("--prefix", ""),
                options.hasMatchedOption("--since") ? time("--since") : 0,
                limit);
        Catalog catalog = Catalog.read(directories, true, progress);
        catalog.problems().forEach(this::warn);
        catalog.omissions().forEach(this::warn);
        for (Span span : catalog.spans()) {
            search.search(
                    span,
                    options.matchedOptionValue("--temp-dir", Path.of(System.getProperty("java.io.tmpdir"))),
                    progress);
        }
        out.printf(Locale.ROOT, DELETION_ROW, "REVISION", "TIME", "DELETED", "FIRST KEY");
        search.found()
                .forEach((deletion, millis) -> out.printf(
                        Locale.ROOT,
                        DELETION_ROW,
                        deletion.revision(),
                        Instant.ofEpochMilli(millis),
                        deletion.keys(),
                        deletion.firstKey()));
    }

    private void export() throws IOException {
        Target target = target();
        Path file = options.matchedOption("--output").getValue();
        if (!Files.isDirectory(file.resolveSibling("."))) {
            throw new IOException("the directory of " + file + " does not exist");
        }
        if (Files.exists(file)) {
            throw new IOException(file + " already exists");
        }
        export(target, file);
        out.println("Snapshot saved at " + file);
    }

    private void export(Target target, Path file) throws IOException {
        Target.Point point = new Export(directories, target, progress, this::warn).to(file);
        out.println(
                "Rebuilt revision " + point.revision() + " from " + point.span().directory());
    }

    private void restore() throws IOException, ConfigException, StartException {
        Target target = target();
        Path dataDir = RestoreOptions.restore(options, progress, staging -> {
            Path file = staging.resolve("snapshot.db");
            export(target, file);
            return file;
        });
        out.println("Restored into " + dataDir);
    }

    private Target target() {
        if (options.hasMatchedOption("--to-revision") == options.hasMatchedOption("--to-time")) {
            throw badArguments("exactly one of --to-revision and --to-time is required");
        }
        if (options.hasMatchedOption("--to-time")) {
            return new Target.AtTime(time("--to-time"));
        }
        long revision = options.matchedOptionValue("--to-revision", 0L);
        if (revision < 1) {
            throw badArguments("--to-revision must be positive");
        }
        return new Target.AtRevision(revision);
    }

    private long time(String option) {
        String text = options.matchedOptionValue(option, "");
        try {
            return OffsetDateTime.parse(text).toInstant().toEpochMilli();
        } catch (DateTimeParseException | ArithmeticException invalid) {
            throw badArguments(option + ": expected a time with a zone, such as 2026-01-31T09:30:00Z, found " + text);
        }
    }

    private void warn(String problem) {
        err.println("Warning: " + problem);
    }

    private CommandLine.ParameterException badArguments(String message) {
        return new CommandLine.ParameterException(options.commandSpec().commandLine(), message);
    }

    private static CommandSpec spec() {
        CommandSpec deletes = command("Lists the revisions that deleted the most keys.")
                .addOption(option("--prefix", String.class, "<prefix>", "Count only keys with this prefix.")
                        .build())
                .addOption(option("--since", String.class, "<time>", "Search from this RFC 3339 time on.")
                        .build())
                .addOption(option(
                                "--limit",
                                Integer.class,
                                "<n>",
                                "Number of revisions; default is " + DEFAULT_LIMIT + ".")
                        .build())
                .addOption(option("--temp-dir", Path.class, "<dir>", "Directory for a temporary copy of the store.")
                        .build());
        CommandSpec export = withTarget(command("Saves a revision or time as a snapshot file."))
                .addOption(option("--output", Path.class, "<file>", "The new file.")
                        .required(true)
                        .build());
        return CommandSpec.create()
                .name("metastore " + NAME)
                .addOption(Subcommands.helpOption())
                .addSubcommand("list", command("Lists the restorable revisions and times."))
                .addSubcommand("verify", command("Checks every file, and fails on corruption or a gap."))
                .addSubcommand("deletes", deletes)
                .addSubcommand("export", export)
                .addSubcommand(
                        "restore",
                        RestoreOptions.addTo(withTarget(
                                command("Restores a revision or time into a new member's data directory."))));
    }

    private static CommandSpec command(String description) {
        CommandSpec spec = CommandSpec.create();
        spec.usageMessage().description(description);
        return spec.addOption(Subcommands.helpOption())
                .addPositional(PositionalParamSpec.builder()
                        .index("0..*")
                        .arity("1..*")
                        .required(true)
                        .paramLabel("<dir>")
                        .type(List.class)
                        .auxiliaryTypes(Path.class)
                        .description("Backup directories, or the directories of members or chains in them.")
                        .build());
    }

    private static CommandSpec withTarget(CommandSpec spec) {
        return spec.addOption(option("--to-revision", Long.class, "<n>", "The last revision to include.")
                        .build())
                .addOption(
                        option("--to-time", String.class, "<time>", "An RFC 3339 time, such as 2026-01-31T09:30:00Z.")
                                .build());
    }

    private static OptionSpec.Builder option(String name, Class<?> type, String label, String description) {
        return OptionSpec.builder(name).type(type).paramLabel(label).description(description);
    }
}
