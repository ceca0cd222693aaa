package io.metastore.server.process.history;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.server.process.history.Call.Outcome;
import io.metastore.server.process.history.Violation.Rule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks that calls are strictly serializable and that no write is lost, duplicated or invented. The check is complete
 * and takes O(n log n), because response revisions give the order. It only has to verify that each response is correct
 * at its position and that the order respects real time.
 *
 * <p>Each value that a call puts starts with the call ID and a dot.
 */
public final class RevisionChecker {

    /** The clock counts this many revisions during the shortest election. No round writes as many in that time. */
    private static final long MIN_SKIP = 10_000;

    private final List<Call> calls;
    private final EventLog log;
    private final List<Violation> violations = new ArrayList<>();
    private final Map<String, Call> byId = new HashMap<>();
    private final Map<String, Long> revisionOf = new HashMap<>();
    private final Map<ByteString, Long> lockedAt = new HashMap<>();

    /** The revisions at which a non-permanent lease expired or was revoked. */
    private final Set<Long> leaseEnds = new HashSet<>();

    private final RangeSet<Long> skipped = TreeRangeSet.create();

    private RevisionChecker(List<Call> calls, EventLog log, Set<Long> expiringLeases) {
        this.calls = calls;
        this.log = log;
        LeaseChecker.endsOf(log).forEach((revision, lease) -> {
            if (expiringLeases.contains(lease)) {
                leaseEnds.add(revision);
            }
        });
        calls.forEach(call -> byId.put(call.id(), call));
    }

    public static List<Violation> check(List<Call> calls, EventLog log) {
        return check(calls, log, Set.of());
    }

    /** Checks a history in which the given leases may expire, deleting keys without a call. */
    public static List<Violation> check(List<Call> calls, EventLog log, Set<Long> expiringLeases) {
        return check(calls, log, expiringLeases, false);
    }

    /** @param recovered whether a member has run on an older copy, after which its cluster skips ahead to the clock */
    public static List<Violation> check(List<Call> calls, EventLog log, Set<Long> expiringLeases, boolean recovered) {
        RevisionChecker checker = new RevisionChecker(calls, log, expiringLeases);
        checker.checkGaps(recovered);
        checker.checkOwners();
        checker.checkAcknowledged();
        checker.checkResponses();
        checker.checkRealTime();
        checker.checkSerializable();
        return checker.violations;
    }

    /** The id of the call that put this value. */
    static String idOf(ByteString value) {
        String text = value.toStringUtf8();
        int dot = text.indexOf('.');
        return dot < 0 ? text : text.substring(0, dot);
    }

    static long revisionOf(Message response) {
        var field = response.getDescriptorForType().findFieldByName("header");
        return ((ResponseHeader) response.getField(field)).getRevision();
    }

    private void checkGaps(boolean recovered) {
        long expected = 2;
        for (long revision : log.byRevision().keySet()) {
            if (recovered && revision - expected >= MIN_SKIP) {
                skipped.add(Range.closedOpen(expected, revision));
            } else if (revision != expected) {
                report(Rule.REVISIONS_HAVE_NO_GAP, "revision %d follows %d".formatted(revision, expected - 1));
            }
            expected = revision + 1;
        }
    }

    private void checkOwners() {
        log.byRevision().forEach((revision, events) -> {
            if (LockKeys.isLockChange(events)) {
                checkLock(revision, events.get(0));
                return;
            }
            @Nullable String owner = null;
            for (Event event : events) {
                if (event.getType() == Event.EventType.DELETE) {
                    continue;
                }
                String id = idOf(event.getKv().getValue());
                if (owner != null && !owner.equals(id)) {
                    report(
                            Rule.EVENT_BELONGS_TO_ONE_CALL,
                            "revision %d has events of both %s and %s".formatted(revision, owner, id));
                }
                owner = id;
            }
            claim(revision, owner);
        });
    }

    private void checkLock(long revision, Event event) {
        if (event.getType() == Event.EventType.DELETE) {
            return;
        }
        Long before = lockedAt.putIfAbsent(event.getKv().getKey(), revision);
        if (before != null) {
            report(
                    Rule.APPLIED_AT_MOST_ONCE,
                    "%s was created at revisions %d and %d"
                            .formatted(event.getKv().getKey().toStringUtf8(), before, revision));
        }
    }

    private void claim(long revision, @Nullable String owner) {
        if (owner == null && leaseEnds.contains(revision)) {
            return;
        }
        Call call = owner == null ? null : byId.get(owner);
        if (call == null) {
            report(Rule.EVENT_BELONGS_TO_ONE_CALL, "revision %d belongs to no call (%s)".formatted(revision, owner));
            return;
        }
        Long before = revisionOf.putIfAbsent(call.id(), revision);
        if (before != null) {
            report(
                    Rule.APPLIED_AT_MOST_ONCE,
                    "%s was applied at revisions %d and %d".formatted(owner, before, revision));
        }
        if (call.outcome() == Outcome.FAILED) {
            report(Rule.REFUSED_HAS_NO_EFFECT, "%s was rejected but applied at revision %d".formatted(owner, revision));
        }
    }

    /** Checks that every acknowledged write is in the log. {@link #checkResponses} checks its response. */
    private void checkAcknowledged() {
        for (Call call : calls) {
            if (call.response() == null) {
                continue;
            }
            long revision = revisionOf(call.response());
            if (revision > log.lastRevision()) {
                report(
                        Rule.ACKNOWLEDGED_IS_NEVER_LOST,
                        "%s was acknowledged at revision %d, but the last revision is %d"
                                .formatted(call.id(), revision, log.lastRevision()));
            }
        }
    }

    /** Replays the log. Each change must match its request, and each response must be correct at its revision. */
    private void checkResponses() {
        Map<Long, List<Call>> completedAt = new TreeMap<>();
        for (Call call : calls) {
            if (call.response() != null && !revisionOf.containsKey(call.id())) {
                completedAt
                        .computeIfAbsent(revisionRead(call), revision -> new ArrayList<>())
                        .add(call);
            }
        }
        Map<Long, String> ownerAt = new HashMap<>();
        revisionOf.forEach((id, revision) -> ownerAt.put(revision, id));
        ModelStore model = new ModelStore();
        NavigableSet<Long> revisions = new TreeSet<>(log.byRevision().keySet());
        revisions.addAll(completedAt.keySet());
        skipped.asRanges().forEach(gap -> revisions.add(gap.upperEndpoint() - 1));
        for (long revision : revisions.headSet(log.lastRevision(), true)) {
            String owner = ownerAt.get(revision);
            if (owner != null) {
                checkChange(model, byId.get(owner), revision);
            }
            model.replay(log.at(revision));
            if (skipped.contains(revision)) {
                model.skipTo(revision);
            }
            for (Call call : completedAt.getOrDefault(revision, List.of())) {
                checkResponse(model, call);
            }
        }
    }

    private void checkChange(ModelStore before, Call call, long revision) {
        ModelStore.Effect effect = before.dryRun(call.request());
        List<Event> events = log.at(revision);
        if (!effect.events().equals(events)) {
            report(
                    Rule.EFFECT_IS_AS_REQUESTED,
                    "%s at revision %d did %s, should have done %s"
                            .formatted(call.id(), revision, brief(events), brief(effect.events())));
        }
        if (call.response() != null
                && !withHeader(call.response(), revisionOf(call.response())).equals(effect.response())) {
            report(
                    Rule.ANSWER_IS_TRUE,
                    "%s at revision %d returned %s, expected %s"
                            .formatted(call.id(), revision, brief(call.response()), brief(effect.response())));
        }
    }

    /** Checks a call that is not in the log: a read, a no-op txn or a lost write. */
    private void checkResponse(ModelStore at, Call call) {
        ModelStore.Effect effect = at.dryRun(call.request());
        if (!effect.events().isEmpty()) {
            report(
                    Rule.ACKNOWLEDGED_IS_NEVER_LOST,
                    "%s returned %s but is not in the log".formatted(call.id(), brief(call.response())));
            return;
        }
        long read = revisionRead(call);
        if (revisionOf(call.response()) < read
                || !withHeader(call.response(), read).equals(effect.response())) {
            report(
                    Rule.ANSWER_IS_TRUE,
                    "%s returned %s, expected %s"
                            .formatted(call.id(), brief(call.response()), brief(effect.response())));
        }
    }

    /** Returns the revision that a call read: the requested one if set, otherwise the header's. */
    private static long revisionRead(Call call) {
        return call.request() instanceof RangeRequest range && range.getRevision() > 0
                ? range.getRevision()
                : revisionOf(call.response());
    }

    /**
     * Checks that a call is ordered after all calls that completed before it began, and sees none that began after it
     * completed. Given correct responses at each revision, this is necessary and sufficient.
     */
    private void checkRealTime() {
        List<Call> completed = calls.stream()
                .filter(call -> call.response() != null)
                .sorted(Comparator.comparingLong(Call::invokedNanos))
                .toList();
        PriorityQueue<Call> open = new PriorityQueue<>(Comparator.comparingLong(Call::returnedNanos));
        long newestReturned = 0;
        for (Call call : completed) {
            while (!open.isEmpty() && open.peek().returnedNanos() < call.invokedNanos()) {
                newestReturned =
                        Math.max(newestReturned, revisionOf(open.remove().response()));
            }
            open.add(call);
            long revision = revisionOf(call.response());
            boolean change = revisionOf.containsKey(call.id());
            if (!call.isSerializable() && (change ? revision <= newestReturned : revision < newestReturned)) {
                report(
                        Rule.REAL_TIME_ORDER,
                        "%s began after a response at revision %d, but returned revision %d"
                                .formatted(call.id(), newestReturned, revision));
            }
        }
        checkNothingFromTheFuture(completed);
    }

    private void checkNothingFromTheFuture(List<Call> completed) {
        TreeMap<Long, Long> latestInvocation = new TreeMap<>();
        TreeMap<Long, Long> invocations = new TreeMap<>();
        revisionOf.forEach(
                (id, revision) -> invocations.put(revision, byId.get(id).invokedNanos()));
        long latest = Long.MIN_VALUE;
        for (Map.Entry<Long, Long> each : invocations.entrySet()) {
            latest = Math.max(latest, each.getValue());
            latestInvocation.put(each.getKey(), latest);
        }
        for (Call call : completed) {
            var newest = latestInvocation.floorEntry(revisionOf(call.response()));
            if (newest != null && newest.getValue() > call.returnedNanos()) {
                report(
                        Rule.REAL_TIME_ORDER,
                        "%s returned revision %d before a change at or below it had begun"
                                .formatted(call.id(), revisionOf(call.response())));
            }
        }
    }

    private void checkSerializable() {
        Map<Integer, List<Call>> byMember = new TreeMap<>();
        for (Call call : calls) {
            if (call.response() != null && call.isSerializable()) {
                byMember.computeIfAbsent(call.member(), member -> new ArrayList<>())
                        .add(call);
            }
        }
        byMember.values().forEach(this::checkSerializable);
    }

    private void checkSerializable(List<Call> reads) {
        reads.sort(Comparator.comparingLong(Call::invokedNanos));
        PriorityQueue<Call> open = new PriorityQueue<>(Comparator.comparingLong(Call::returnedNanos));
        long newest = 0;
        for (Call read : reads) {
            while (!open.isEmpty() && open.peek().returnedNanos() < read.invokedNanos()) {
                newest = Math.max(newest, revisionOf(open.remove().response()));
            }
            open.add(read);
            if (revisionOf(read.response()) < newest) {
                report(
                        Rule.SERIALIZABLE_READS_DO_NOT_GO_BACK,
                        "%s read revision %d after an earlier read returned %d"
                                .formatted(read.id(), revisionOf(read.response()), newest));
            }
        }
    }

    /** Returns the response with only this revision in its header, like the model's responses. */
    private static Message withHeader(Message response, long revision) {
        var field = response.getDescriptorForType().findFieldByName("header");
        return response.toBuilder()
                .setField(
                        field, ResponseHeader.newBuilder().setRevision(revision).build())
                .build();
    }

    private void report(Rule rule, String detail) {
        violations.add(new Violation(rule, detail));
    }

    private static String brief(@Nullable Object message) {
        String text = String.valueOf(message).replaceAll("\\s+", " ");
        return text.length() > 400 ? text.substring(0, 400) + "…" : text;
    }
}
