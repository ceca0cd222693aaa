package io.metastore.server.config;

import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Argument parsing shared by {@code metastore snapshot} and {@code metastore stats}. */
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

    public static OptionSpec helpOption() {
        return OptionSpec.builder("--help", "-h")
                .usageHelp(true)
                .type(boolean.class)
                .description("Print this help.")
                .build();
    }
}
