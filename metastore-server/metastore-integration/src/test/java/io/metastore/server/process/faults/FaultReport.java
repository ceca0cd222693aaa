package io.metastore.server.process.faults;

import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.process.failpoints.Failpoint;
import io.metastore.server.process.history.Call;
import io.metastore.server.process.history.Call.Outcome;
import io.metastore.server.process.history.Violation;
import io.metastore.server.process.history.WatchRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The faults, observations and checks of one or more rounds. Not thread-safe. */
final class FaultReport {

    private final Map<FaultKind, List<String>> injections = new EnumMap<>(FaultKind.class);
    private final Map<Failpoint, Integer> hits = new EnumMap<>(Failpoint.class);
    private final Map<String, Map<Outcome, Integer>> calls = new LinkedHashMap<>();
    private final Map<String, Map<Outcome, Integer>> callsByWorkload = new LinkedHashMap<>();
    private final Map<String, Long> errors = new TreeMap<>();
    private final Map<String, Long> checks = new LinkedHashMap<>();
    private final List<Violation> violations = new ArrayList<>();
    private int rounds;
    private int members;
    private int killed;
    private long watches;
    private long watchEvents;

    /** Counts a round. All rounds of a report have the same cluster size. */
    void addRound(int members) {
        this.members = members;
        rounds++;
    }

    /** Merges a round's report into this one, and labels its violations with the seed. */
    void add(long seed, FaultReport round) {
        rounds += round.rounds;
        members = Math.max(members, round.members);
        killed += round.killed;
        watches += round.watches;
        watchEvents += round.watchEvents;
        round.injections.forEach((kind, effects) -> effects.forEach(effect -> addInjection(kind, effect)));
        round.hits.forEach((failpoint, times) -> hits.merge(failpoint, times, Integer::sum));
        round.calls.forEach((request, outcomes) -> merge(calls, request, outcomes));
        round.callsByWorkload.forEach((workload, outcomes) -> merge(callsByWorkload, workload, outcomes));
        addErrors(round.errors);
        round.checks.forEach(this::addChecks);
        round.violations.forEach(found ->
                violations.add(new Violation(found.rule(), "seed %d: %s".formatted(seed, found.detail()))));
    }

    /** Records a fault whose effect was verified. */
    void addInjection(FaultKind kind, String effect) {
        injections.computeIfAbsent(kind, any -> new ArrayList<>()).add(effect);
    }

    /** Records that a member was crashed at the failpoint. */
    void addHit(Failpoint failpoint) {
        hits.merge(failpoint, 1, Integer::sum);
    }

    /** Counts processes whose only fault was SIGKILL. */
    void addKilled(int processes) {
        killed += processes;
    }

    /** Records the calls of all clients that ran one workload. */
    void addCalls(String workload, Collection<Call> recorded) {
        for (Call call : recorded) {
            String request = call.request().getClass().getSimpleName().replace("Request", "");
            merge(calls, request, Map.of(call.outcome(), 1));
            merge(callsByWorkload, workload, Map.of(call.outcome(), 1));
        }
    }

    private static void merge(Map<String, Map<Outcome, Integer>> sums, String label, Map<Outcome, Integer> more) {
        Map<Outcome, Integer> sum = sums.computeIfAbsent(label, any -> new EnumMap<>(Outcome.class));
        more.forEach((outcome, number) -> sum.merge(outcome, number, Integer::sum));
    }

    void addWatches(Collection<WatchRecord> records) {
        watches += records.size();
        watchEvents += records.stream()
                .flatMap(record -> record.responses().stream())
                .mapToLong(WatchResponse::getEventsCount)
                .sum();
    }

    /** Counts failed calls by kind. */
    void addErrors(Map<String, Long> counts) {
        counts.forEach((kind, number) -> errors.merge(kind, number, Long::sum));
    }

    void addChecks(String label, long number) {
        checks.merge(label, number, Long::sum);
    }

    void addViolations(Collection<Violation> found) {
        violations.addAll(found);
    }

    List<Violation> violations() {
        return violations;
    }

    /** How many faults were injected and verified. */
    int injected() {
        return injections.values().stream().mapToInt(List::size).sum();
    }

    /** How many calls were made and checked. */
    long operations() {
        return calls.values().stream()
                .flatMap(outcomes -> outcomes.values().stream())
                .mapToLong(Integer::longValue)
                .sum();
    }

    int rounds() {
        return rounds;
    }

    /** Returns a one-line summary of a round. */
    String summary() {
        return "%d faults, %d calls, %d watch events; violations: %d"
                .formatted(injected(), operations(), watchEvents, violations.size());
    }

    /** Returns the totals that a fault test plan requires. */
    private String totals() {
        int clusterPowerCuts = injected(FaultKind.POWER_CUT_ALL);
        return ("%d rounds, each on a new cluster of %d; %d faults injected and verified, with %d processes stopped by"
                                + " kill -9 and %d power cuts, %d of them of all members at once; %d calls, %d watches with"
                                + " %d events; violations: %d.")
                        .formatted(
                                rounds,
                                members,
                                injected(),
                                killed,
                                injected(FaultKind.POWER_CUT_LEADER)
                                        + injected(FaultKind.POWER_CUT_FOLLOWER)
                                        + injected(FaultKind.POWER_CUT_AT_FAILPOINT)
                                        + clusterPowerCuts,
                                clusterPowerCuts,
                                operations(),
                                watches,
                                watchEvents,
                                violations.size())
                + failpointSummary();
    }

    private String failpointSummary() {
        return hits.isEmpty()
                ? ""
                : " Members crashed at %d of %d failpoints, at least %d times at each."
                        .formatted(hits.size(), Failpoint.values().length, Collections.min(hits.values()));
    }

    private int injected(FaultKind kind) {
        return injections.getOrDefault(kind, List.of()).size();
    }

    /**
     * Writes the report as Markdown with tables.
     *
     * @param run an introductory line that describes the run
     */
    void writeMarkdown(Path file, String run) {
        StringBuilder text = new StringBuilder();
        line(text, "%s", run);
        line(text, "");
        line(text, "%s", totals());
        violations.forEach(violation ->
                line(text, "- %s", violation.toString().lines().findFirst().orElse("")));
        table(text, "fault", "injected and verified", "last effect");
        injections.forEach((kind, effects) -> line(
                text,
                "| `%s` | %d | %s |",
                kind,
                effects.size(),
                effects.get(effects.size() - 1).replace("|", "\\|")));
        table(text, "call", "outcomes");
        calls.forEach((request, outcomes) -> line(text, "| %s | %s |", request, outcomes));
        table(text, "workload", "outcomes");
        callsByWorkload.forEach((workload, outcomes) -> line(text, "| %s | %s |", workload, outcomes));
        table(text, "verdict, call and error", "number");
        errors.forEach((kind, number) -> line(text, "| %s | %d |", kind, number));
        table(text, "checked", "number");
        checks.forEach((label, number) -> line(text, "| %s | %d |", label, number));
        try {
            Files.writeString(file, text.toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void table(StringBuilder text, String... columns) {
        line(text, "");
        line(text, "| %s |", String.join(" | ", columns));
        line(text, "|%s", " --- |".repeat(columns.length));
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        line(text, "%s", totals());
        injections.forEach((kind, effects) -> line(
                text,
                "  %-31s %3d injected and verified, last effect: %s",
                kind,
                effects.size(),
                effects.get(effects.size() - 1)));
        calls.forEach((request, outcomes) -> line(text, "  %-26s %s", request, outcomes));
        callsByWorkload.forEach((workload, outcomes) -> line(text, "  %-26s %s", "for " + workload, outcomes));
        errors.forEach((kind, number) -> line(text, "  %6d %s", number, kind));
        checks.forEach((label, number) -> line(text, "  %-26s %d", label, number));
        line(text, "  %-26s %d", "violations", violations.size());
        violations.stream().limit(20).forEach(violation -> line(text, "    %s", violation));
        return text.toString();
    }

    private static void line(StringBuilder text, String format, Object... values) {
        text.append(format.formatted(values)).append(System.lineSeparator());
    }
}
