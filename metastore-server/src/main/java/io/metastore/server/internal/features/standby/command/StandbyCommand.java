package io.metastore.server.internal.features.standby.command;

import static io.metastore.server.config.Subcommands.flag;
import static io.metastore.server.config.Subcommands.option;
import static io.metastore.server.config.Subcommands.text;

import io.grpc.Deadline;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.standby.PromoteRequest;
import io.metastore.api.standby.PromoteResponse;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.api.standby.StandbyStatusRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.api.standby.UnfenceRequest;
import io.metastore.api.standby.UnfenceResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CommandClient;
import io.metastore.server.config.ConnectionOptions;
import io.metastore.server.config.Subcommands;
import io.metastore.server.config.value.GoDuration;
import io.metastore.server.internal.features.command.CommandRunner;
import io.metastore.server.internal.features.standby.Standby;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code metastore standby}: shows the status of a standby, promotes it, or lifts its fence on the source. */
public final class StandbyCommand {
    public static final String NAME = "standby";

    private static final long DEFAULT_BUMP = 1_000_000_000;
    private static final long STATUS_SECONDS = 20;

    private StandbyCommand() {}

    /** Runs the command and returns its exit code. */
    public static int run(List<String> arguments, PrintStream out, PrintStream err) {
        return CommandRunner.run(spec(), arguments, out, err, command -> out.println(execute(command)));
    }

    private static String execute(ParseResult command) throws IOException {
        String format = command.matchedOptionValue("--write-out", "text");
        require(
                command,
                Set.of("text", "json").contains(format),
                "--write-out: expected text or json, found " + format);
        boolean json = format.equals("json");
        PromoteRequest promotion = command.commandSpec().name().equals("promote") ? promotionOf(command) : null;
        try (CommandClient client = new ConnectionOptions(command, System.getenv()).connect()) {
            if (command.commandSpec().name().equals("unfence")) {
                return StandbyReport.of(unfence(client), json);
            }
            try {
                return promotion == null
                        ? StandbyReport.of(status(client), json)
                        : StandbyReport.of(promote(client, promotion), json);
            } catch (CallException failure) {
                if (failure.status().getCode() == Status.Code.UNIMPLEMENTED) {
                    throw new IOException(
                            "this server has no standby service: --endpoints must name the standby, not its source",
                            failure);
                }
                boolean unknown =
                        promotion != null && failure.isTransient() && failure.error() != EtcdError.STANDBY_NOT_SEEDED;
                String advice =
                        unknown ? ". The outcome is unknown, and the source may be fenced. Repeat the command" : "";
                throw new IOException(failure.getMessage() + advice, failure);
            }
        }
    }

    private static StandbyStatusResponse status(CommandClient client) throws IOException {
        return client.call(channel -> StandbyGrpc.newBlockingStub(channel)
                .withDeadlineAfter(STATUS_SECONDS, TimeUnit.SECONDS)
                .status(StandbyStatusRequest.getDefaultInstance()));
    }

    private static UnfenceResponse unfence(CommandClient client) throws IOException {
        try {
            return client.call(channel -> StandbyGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(STATUS_SECONDS, TimeUnit.SECONDS)
                    .unfence(UnfenceRequest.getDefaultInstance()));
        } catch (CallException failure) {
            throw new IOException(
                    failure.status().getCode() == Status.Code.UNIMPLEMENTED
                            ? "this server is etcd or an older MetaStore: lift its fence with etcdctl alarm disarm"
                            : failure.getMessage(),
                    failure);
        }
    }

    private static PromoteResponse promote(CommandClient client, PromoteRequest request) throws IOException {
        Deadline deadline = Deadline.after(request.getTimeoutMillis(), TimeUnit.MILLISECONDS);
        PromoteResponse response = client.callLong(channel -> StandbyGrpc.newBlockingStub(channel)
                .withDeadline(deadline.offset(Standby.PROMOTION_GRACE.toSeconds(), TimeUnit.SECONDS))
                .promote(request.toBuilder()
                        .setTimeoutMillis(Math.max(1, deadline.timeRemaining(TimeUnit.MILLISECONDS)))
                        .build()));
        if (!response.getError().isEmpty()) {
            throw new IOException(response.getError());
        }
        return response;
    }

    private static PromoteRequest promotionOf(ParseResult command) {
        boolean force = command.matchedOptionValue("--force", false);
        long bump = command.matchedOptionValue("--bump-revision", DEFAULT_BUMP);
        long timeout = GoDuration.parse(command.matchedOptionValue("--timeout", "10m"))
                .orElse(Duration.ZERO)
                .toMillis();
        require(command, force || !command.hasMatchedOption("--bump-revision"), "--bump-revision needs --force");
        boolean ignoreSource = command.matchedOptionValue("--ignore-source", false);
        boolean fence = command.matchedOptionValue("--fence", !ignoreSource);
        require(command, force || !ignoreSource, "--ignore-source needs --force");
        require(command, bump >= 0, "--bump-revision must not be negative");
        require(command, timeout > 0, "--timeout: expected a positive duration, such as 10m");
        return PromoteRequest.newBuilder()
                .setFence(fence && !force)
                .setFenceOnReturn(fence && force)
                .setIgnoreSource(ignoreSource)
                .setForceBump(!force ? 0 : bump == 0 ? DEFAULT_BUMP : bump)
                .setBumpToClock(force && bump != 0)
                .setTimeoutMillis(timeout)
                .build();
    }

    private static void require(ParseResult command, boolean condition, String message) {
        if (!condition) {
            throw Subcommands.badArguments(command, message);
        }
    }

    private static CommandSpec spec() {
        CommandSpec promote = subcommand("Fences the source, and makes the standby writable.", "standby")
                .addOption(Subcommands.flagWithValue(
                        "--fence",
                        "Stop the source's writes with a CORRUPT alarm; with --force, when the source returns."
                                + " Default true, unless --ignore-source is given."))
                .addOption(flag("--force", "Promote without the source. Its latest writes may be lost."))
                .addOption(flag("--ignore-source", "With --force, promote even if the source accepts connections."))
                .addOption(
                        option(
                                "--bump-revision",
                                long.class,
                                "<n>",
                                "Added to the revision with --force if the clock does not exceed the source's revision. 0 ignores the clock, and adds one billion."))
                .addOption(text("--timeout", "Time limit, including the verification (default 10m)."));
        return Subcommands.group(NAME)
                .addSubcommand(
                        "status", subcommand("Shows the state, the lag and the last verified revision.", "standby"))
                .addSubcommand("promote", promote)
                .addSubcommand(
                        "unfence",
                        subcommand(
                                "Makes a fenced source writable again. First stop the promoted standby for good.",
                                "source"));
    }

    private static CommandSpec subcommand(String description, String cluster) {
        return ConnectionOptions.addTo(Subcommands.command(description), "Client URLs of the " + cluster + ".")
                .addOption(Subcommands.writeOut("text", "json"));
    }
}
