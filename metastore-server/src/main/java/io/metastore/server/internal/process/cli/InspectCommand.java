package io.metastore.server.internal.process.cli;

import static io.metastore.server.config.Subcommands.command;
import static io.metastore.server.config.Subcommands.option;
import static io.metastore.server.config.Subcommands.required;
import static io.metastore.server.config.Subcommands.writeOut;

import io.metastore.internal.json.JsonText;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.net.peer.TimelineClaim;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code metastore inspect}: prints a {@link StoppedMember}, so that the survivors of a cluster can be compared. */
final class InspectCommand {
    private InspectCommand() {}

    static CommandSpec spec() {
        return command(
                        "Prints the cluster, history, term, last index, revision and marks of a stopped member. Changes no file.")
                .addOption(required(option("--data-dir", String.class, "<dir>", "The member's data directory.")))
                .addOption(option("--wal-dir", String.class, "<dir>", "Its WAL directory, if it was moved or copied."))
                .addOption(writeOut("simple", "json"));
    }

    static void run(ParseResult command, Path dataDir, Optional<Path> walDir, PrintStream out)
            throws IOException, StartException {
        String format = command.matchedOptionValue("--write-out", "simple");
        if (!format.equals("simple") && !format.equals("json")) {
            throw new IOException("unsupported output format " + format + "; expected simple or json");
        }
        StoppedMember member = StoppedMember.read(dataDir.toAbsolutePath(), walDir);
        out.print(format.equals("json") ? json(member) : text(member));
    }

    private static Map<String, Object> fields(StoppedMember member) {
        TimelineClaim claim = member.history();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", member.name());
        fields.put("member", Long.toHexString(member.identity().memberId()));
        fields.put("cluster", Long.toHexString(member.identity().clusterId()));
        fields.put(
                "history", claim == null ? "" : Long.toHexString(claim.history().getId()));
        if (claim != null && claim.history().getForcedFrom() != 0) {
            fields.put("forced from", Long.toHexString(claim.history().getForcedFrom()));
        }
        if (member.digest() != 0) {
            fields.put("digest", Long.toHexString(member.digest()));
        }
        fields.put("term", member.term());
        fields.put("last index", member.lastIndex());
        fields.put("applied index", member.appliedIndex());
        fields.put("revision", member.revision());
        return fields;
    }

    private static String text(StoppedMember member) {
        Map<String, Object> fields = fields(member);
        long unapplied = member.lastIndex() - member.appliedIndex();
        if (unapplied > 0) {
            fields.put(
                    "revision",
                    member.revision() + " or higher (log entries after the applied index: " + unapplied + ")");
        }
        if (member.removed()) {
            fields.put("removed", "yes; its own log has the removal");
        }
        member.marks()
                .forEach((mark, reason) -> fields.put(
                        mark.fileName(),
                        "yes; marked by member/" + mark.fileName() + (reason.isEmpty() ? "" : ": " + reason)));
        if (member.forced()) {
            fields.put("forced", "yes; marked by member/forced, so --force-new-cluster is ignored here");
        }
        StringBuilder text = new StringBuilder();
        fields.forEach((name, value) ->
                text.append(String.format(Locale.ROOT, "%-15s%s%n", name + ":", value.equals("") ? "unknown" : value)));
        return text.toString();
    }

    private static String json(StoppedMember member) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields(member).forEach((name, value) -> fields.put(name.replace(' ', '_'), value));
        fields.put("removed", member.removed());
        fields.put("lost", member.marks().containsKey(StopMark.LOST));
        fields.put("superseded", member.marks().containsKey(StopMark.SUPERSEDED));
        fields.put("forced", member.forced());
        return JsonText.of(fields) + "\n";
    }
}
