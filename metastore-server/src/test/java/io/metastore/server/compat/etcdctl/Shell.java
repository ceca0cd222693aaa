package io.metastore.server.compat.etcdctl;

import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.TestClient;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs etcdctl against one server and masks server-specific output: IDs, addresses, terms, sizes, times and the patch
 * version. An argument in braces, such as {@code {lease}}, stands for a value that an earlier command printed.
 */
final class Shell {

    private static final Pattern LEASE_GRANTED = Pattern.compile("lease ([0-9a-f]+) granted with TTL");
    /** Matches the initial cluster, whose order depends on the member IDs. */
    private static final Pattern INITIAL_CLUSTER = Pattern.compile("(?<=ETCD_INITIAL_CLUSTER=\")[^\"]*");

    private static final Pattern MEMBER_ADDED = Pattern.compile("Member +([0-9a-f]+) added ");

    /** Matches a box-drawing character (U+2500 to U+253F) as UTF-8 bytes, because the output may be binary. */
    private static final String BOX = "\u00e2\u0094[\u0080-\u00bf]";

    private final Etcdctl etcdctl;
    private final Map<String, String> own = new LinkedHashMap<>();
    private final Map<String, String> remembered = new LinkedHashMap<>();

    Shell(Path binary, ProcessMember member, Path directory) {
        this.etcdctl = new Etcdctl(binary, member.endpoint(), directory);
        var channel = member.channel();
        var header =
                TestClient.of(channel).within(30).waitingForReady().status().getHeader();
        channel.shutdownNow();
        own.put(member.clientUrl(), "<client-url>");
        own.put(member.peerUrl(), "<peer-url>");
        own.put(member.endpoint(), "<endpoint>");
        id("member", header.getMemberId());
        id("cluster", header.getClusterId());
    }

    Etcdctl.Result run(String input, List<String> arguments) {
        Etcdctl.Result result = etcdctl.run(withRemembered(arguments), input);
        remember("lease", LEASE_GRANTED.matcher(result.out()));
        remember("added", MEMBER_ADDED.matcher(result.out()));
        return masked(result);
    }

    private void remember(String name, Matcher id) {
        if (id.find()) {
            remembered.put("{" + name + "}", id.group(1));
            id(name, Long.parseUnsignedLong(id.group(1), 16));
        }
    }

    Etcdctl.Running start(List<String> arguments) {
        return etcdctl.start(withRemembered(arguments));
    }

    Etcdctl.Result masked(Etcdctl.Result result) {
        return new Etcdctl.Result(result.exitCode(), mask(result.out()), mask(result.err()));
    }

    private void id(String name, long id) {
        own.put(Long.toUnsignedString(id), "<" + name + ">");
        // Replace the zero-padded form first, because it contains the unpadded one.
        own.put("%016x".formatted(id), "<" + name + "-hex>");
        own.put(Long.toHexString(id), "<" + name + "-hex>");
    }

    private List<String> withRemembered(List<String> arguments) {
        return arguments.stream()
                .map(argument -> {
                    String filled = argument;
                    for (Map.Entry<String, String> each : remembered.entrySet()) {
                        filled = filled.replace(each.getKey(), each.getValue());
                    }
                    return filled;
                })
                .toList();
    }

    private String mask(String text) {
        String masked = text;
        for (Map.Entry<String, String> each : own.entrySet()) {
            masked = masked.replace(each.getKey(), each.getValue());
        }
        masked = INITIAL_CLUSTER
                .matcher(masked)
                .replaceAll(members ->
                        Stream.of(members.group().split(",", -1)).sorted().collect(Collectors.joining(",")));
        return withoutWidths(withoutDurations(masked)
                // -w json and -w fields
                .replaceAll("\"(raft_term|raftTerm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse)\":\\d+", "\"$1\":#")
                .replaceAll("\"(RaftTerm|RaftIndex|RaftAppliedIndex|DBSize|DBSizeInUse)\" : \\d+", "\"$1\" : #")
                .replaceAll("\"version\":\"3\\.7\\.\\d+\"", "\"version\":\"3.7.x\"")
                .replaceAll("\"Version\" : \"3\\.7\\.\\d+\"", "\"Version\" : \"3.7.x\"")
                .replaceAll("remaining\\(\\d+s\\)", "remaining(#s)")
                .replaceAll("\"ttl\":\\d+", "\"ttl\":#")
                .replaceAll("\"TTL\" : \\d+", "\"TTL\" : #")
                // etcdctl's own log lines on stderr
                .replaceAll("\"ts\":\"[^\"]*\"", "\"ts\":#")
                .replaceAll("0x[0-9a-f]+", "0x#")
                .replaceAll("LocalAddr: '[^']*'", "LocalAddr: #")
                // endpoint status, one line: version, sizes, quota, leader, learner, term, indexes
                .replaceAll(
                        "(?m)^(<endpoint>, <member-hex>, )3\\.7\\.\\d+, ([^,]*), [^,]*, [^,]*, [^,]*, ([^,]*, [^,]*, [^,]*),"
                                + " \\d+, \\d+, \\d+,",
                        "$1#, $2, #, #, #, $3, #, #, #,")
                // endpoint status, table: mask the whole row, because the column widths depend on the values
                .replaceAll("(?m)^\\| +<endpoint> \\|.*\\|$", "| status |"));
    }

    /**
     * Masks durations such as "took 3.4ms", "took = 3.4ms" and "took":"3.4ms". The micro sign is two bytes in UTF-8.
     */
    static String withoutDurations(String printed) {
        return printed.replaceAll("took( = |\":\"| )[0-9.\u00c2\u00b5mns]+", "took$1#");
    }

    /** Masks table widths. They depend on IDs, whose leading zeros etcdctl omits or prints as spaces. */
    static String withoutWidths(String printed) {
        return printed.replaceAll(" +(?=<[a-z]+-hex>)", " ")
                .replaceAll("[-+]{5,}|(?:" + BOX + "){5,}", "-----")
                .replaceAll("(?<=" + BOX + ") +| +(?=" + BOX + ")", " ");
    }
}
