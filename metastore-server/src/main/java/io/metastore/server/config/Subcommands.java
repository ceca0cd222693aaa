package io.metastore.server.config;

import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Declares and parses the arguments of the subcommands of {@code metastore}. */
public final class Subcommands {
    private Subcommands() {}

    /**
     * Returns the subcommand to run. Prints help and returns empty if help is requested or no subcommand is given.
     *
     * @throws CommandLine.ParameterException if the arguments are invalid
     */
    public static Optional<ParseResult> parse(CommandSpec group, List<String> arguments, PrintStream out) {
        CommandLine commandLine = new CommandLine(group);
        ParseResult parsed = commandLine.parseArgs(arguments.toArray(String[]::new));
        if (!parsed.hasSubcommand()) {
            commandLine.usage(out);
            return Optional.empty();
        }
        ParseResult command = parsed.subcommand();
        if (command.isUsageHelpRequested()) {
            command.commandSpec().commandLine().usage(out);
            return Optional.empty();
        }
        return Optional.of(command);
    }

    /** A group of commands, such as {@code metastore snapshot}. */
    public static CommandSpec group(String name) {
        return CommandSpec.create().name("metastore " + name).addOption(helpOption());
    }

    public static CommandSpec command(String description) {
        CommandSpec spec = CommandSpec.create().addOption(helpOption());
        spec.usageMessage().description(description);
        return spec;
    }

    /** An option whose value the help shows as {@code label}. */
    public static OptionSpec option(String name, Class<?> type, String label, String description) {
        return OptionSpec.builder(name)
                .type(type)
                .paramLabel(label)
                .description(description)
                .build();
    }

    public static OptionSpec required(OptionSpec option) {
        return option.toBuilder().required(true).build();
    }

    public static OptionSpec text(String name, String description) {
        return text(name, description, "");
    }

    /** The help shows the default, and the caller applies it. */
    public static OptionSpec text(String name, String description, String shownDefault) {
        return option(name, String.class, "'" + shownDefault + "'", description);
    }

    public static OptionSpec flag(String name, String description) {
        return option(name, boolean.class, "", description);
    }

    /** A flag that also takes {@code true} or {@code false} as the next argument. */
    public static OptionSpec flagWithValue(String name, String description) {
        return OptionSpec.builder(name)
                .type(Boolean.class)
                .arity("0..1")
                .fallbackValue("true")
                .description(description)
                .build();
    }

    /** {@code --write-out} or {@code -w}. The first format is the default. */
    public static OptionSpec writeOut(String... formats) {
        return text("--write-out", "Output format: " + String.join(", ", formats) + ".", formats[0]).toBuilder()
                .names("--write-out", "-w")
                .build();
    }

    public static CommandLine.ParameterException badArguments(ParseResult command, String message) {
        return new CommandLine.ParameterException(command.commandSpec().commandLine(), message);
    }

    public static OptionSpec helpOption() {
        return OptionSpec.builder("--help", "-h")
                .usageHelp(true)
                .type(boolean.class)
                .description("Print this help.")
                .build();
    }
}
