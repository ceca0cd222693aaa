package io.metastore.server.process;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.process.history.Call;
import io.metastore.server.process.history.Call.Outcome;
import io.metastore.server.process.history.EventLog;
import io.metastore.server.process.history.RevisionChecker;
import io.metastore.server.process.history.Violation;
import io.metastore.server.process.history.WatchChecker;
import io.metastore.server.process.history.WatchRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;

/**
 * Repeatedly crashes a member under load, restarts it on the same data and checks it. Client responses, watch events,
 * the stored data and its hash must all match one history.
 *
 * <p>After each restart, the event log is extended from the server's history. This also detects an event that a watcher
 * saw before the crash but that was lost in it.
 */
final class CrashLoop {

    private static final int CLIENTS = 8;
    private static final int WATCHERS = 4;
    /** Limits on the responses and the time between a start and the next crash, except for the last crash. */
    private static final int MAX_CALLS_BEFORE_CRASH = 1_500;

    private static final Duration MAX_TIME_BEFORE_CRASH = Duration.ofSeconds(3);
    private static final Duration MIN_CALLS_TIMEOUT = Duration.ofMinutes(10);
    private static final LoadClient.Options OPTIONS =
            new LoadClient.Options(Duration.ofSeconds(20), Duration.ZERO, false);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    private final ProcessMember member;
    private final Crash crash;
    private final Random random;
    private final long seed;
    private final boolean compacting;
    private final List<Call> calls = new ArrayList<>();
    private final EventLog log = new EventLog();
    private final List<WatchRecord> watches = new ArrayList<>();
    private long compacted = -1;
    private int epoch;

    /** A way to crash the member. */
    @FunctionalInterface
    interface Crash {
        /** Crashes the member under load and makes its data directory available for the restart. */
        void now();

        /** Called before the load begins. */
        default void prepare() {}
    }

    CrashLoop(ProcessMember member, long seed, boolean compacting, Crash crash) {
        this.member = member;
        this.seed = seed;
        this.random = new Random(seed);
        this.compacting = compacting;
        this.crash = crash;
    }

    /** Crashes a running, empty member repeatedly and leaves it running. Returns the violations found. */
    List<Violation> run(int crashes) {
        return run(crashes, 0);
    }

    /** @param minCalls the number of calls before the last crash, so that it hits a warm member with a long log */
    List<Violation> run(int crashes, int minCalls) {
        grantLeases();
        for (int i = 0; i < crashes; i++) {
            epoch++;
            crash.prepare();
            crashUnderLoad(epoch == crashes ? minCalls - calls.size() : 0);
            member.start();
            List<Violation> violations = findViolations();
            if (!violations.isEmpty()) {
                return violations;
            }
        }
        List<Violation> violations = new ArrayList<>(RevisionChecker.check(calls, log));
        for (WatchRecord watch : watches) {
            violations.addAll(WatchChecker.check(watch, log));
        }
        return violations;
    }

    String summary() {
        long acknowledged =
                calls.stream().filter(call -> call.outcome() == Outcome.OK).count();
        long unknown =
                calls.stream().filter(call -> call.outcome() == Outcome.UNKNOWN).count();
        long events = watches.stream()
                .flatMap(watch -> watch.responses().stream())
                .mapToLong(WatchResponse::getEventsCount)
                .sum();
        return "seed %d: %d crashes, %d calls acknowledged, %d without response, %d revisions, %d watches with %d events, compacted %d"
                .formatted(seed, epoch, acknowledged, unknown, log.lastRevision(), watches.size(), events, compacted);
    }

    private void grantLeases() {
        ManagedChannel channel = member.channel();
        for (int id = 1; id <= Workload.LEASES; id++) {
            TestClient.of(channel).waitingForReady().within(TIMEOUT).grant(id, 1_000_000);
        }
        channel.shutdownNow();
    }

    private void crashUnderLoad(int minCalls) {
        List<ManagedChannel> channels = new ArrayList<>();
        List<LoadClient> clients = new ArrayList<>();
        List<Thread> threads = new ArrayList<>();
        List<RecordedWatch> live = new ArrayList<>();
        LongAdder completed = new LongAdder();
        for (int i = 0; i < WATCHERS; i++) {
            channels.add(member.channel());
            live.add(RecordedWatch.start(channels.get(i), randomWatch()));
        }
        for (int i = 0; i < CLIENTS; i++) {
            ManagedChannel channel = member.channel();
            channels.add(channel);
            Workload workload = new Workload(random.nextLong(), i);
            LoadClient client = new LoadClient(
                    i, epoch + "-" + i, 0, channel, workload::next, call -> completed.increment(), OPTIONS);
            clients.add(client);
            threads.add(new Thread(client, "load-" + i));
        }
        threads.forEach(Thread::start);
        long enough = random.nextInt(4) == 0 ? random.nextInt(30) : random.nextInt(MAX_CALLS_BEFORE_CRASH);
        Eventually.holds(MAX_TIME_BEFORE_CRASH, () -> completed.sum() >= enough);
        Eventually.await(MIN_CALLS_TIMEOUT, () -> minCalls + " calls complete", () -> completed.sum() >= minCalls);
        sleep(Duration.ofMillis(random.nextInt(20)));
        if (compacting && random.nextBoolean()) {
            compact(channels.get(0));
            sleep(Duration.ofMillis(random.nextInt(60)));
        }
        crash.now();
        clients.forEach(LoadClient::stop);
        threads.forEach(thread -> Eventually.await(TIMEOUT, () -> thread + " exits", () -> !thread.isAlive()));
        clients.forEach(client -> calls.addAll(client.calls()));
        live.forEach(watch -> watches.add(watch.record(0)));
        channels.forEach(ManagedChannel::shutdownNow);
    }

    /** Sleeps while the clients generate load. */
    private static void sleep(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        Eventually.holds(time, () -> System.nanoTime() - end > 0);
    }

    /** Compacts only revisions already in the event log, because compaction erases them. */
    private void compact(ManagedChannel channel) {
        if (log.lastRevision() > Math.max(1, compacted)) {
            // The response does not matter: findViolations() checks whether the compaction happened.
            long to = compacted + 1 + (long) (random.nextDouble() * (log.lastRevision() - compacted));
            KVGrpc.newFutureStub(channel)
                    .compact(Requests.compact(Math.max(1, Math.min(to, log.lastRevision())), false))
                    .addListener(() -> {}, Runnable::run);
        }
    }

    private WatchCreateRequest randomWatch() {
        long oldest = Math.max(2, compacted + 1);
        long start = random.nextBoolean() ? 0 : Math.max(oldest, log.lastRevision() - 200 + random.nextInt(220));
        return WatchCreateRequest.newBuilder()
                .setKey(ZERO)
                .setRangeEnd(ZERO)
                .setStartRevision(start)
                .build();
    }

    /** Appends the new events to the event log and compares the member's state with it. */
    private List<Violation> findViolations() {
        ManagedChannel channel = member.channel();
        try {
            long revision = KVGrpc.newBlockingStub(channel)
                    .withWaitForReady()
                    .withDeadlineAfter(TIMEOUT)
                    .range(RangeRequest.newBuilder().setKey(ZERO).build())
                    .getHeader()
                    .getRevision();
            if (revision < lastAcknowledgedRevision()) {
                return List.of(new Violation(
                        Violation.Rule.ACKNOWLEDGED_IS_NEVER_LOST,
                        "the revision is %d after crash %d, but %d was acknowledged"
                                .formatted(revision, epoch, lastAcknowledgedRevision())));
            }
            readLog(channel, revision);
            StateComparison comparison = new StateComparison("after crash " + epoch, channel, log);
            List<Violation> violations = comparison.compare(Workload.leases());
            compacted = comparison.compactRevision();
            return violations;
        } finally {
            channel.shutdownNow();
        }
    }

    private long lastAcknowledgedRevision() {
        return calls.stream()
                .filter(call -> call.response() != null)
                .mapToLong(CrashLoop::revisionOf)
                .max()
                .orElse(1);
    }

    private void readLog(ManagedChannel channel, long revision) {
        if (revision == log.lastRevision()) {
            return;
        }
        RecordedWatch history = RecordedWatch.start(
                channel,
                WatchCreateRequest.newBuilder()
                        .setKey(ZERO)
                        .setRangeEnd(ZERO)
                        .setStartRevision(log.lastRevision() + 1)
                        .build());
        history.awaitRevision(revision, TIMEOUT);
        history.close();
        history.responses().stream()
                .flatMap(response -> response.getEventsList().stream())
                .filter(event -> event.getKv().getModRevision() <= revision)
                .forEach(log::add);
    }

    private static long revisionOf(Call call) {
        var response = call.response();
        var header = response.getDescriptorForType().findFieldByName("header");
        return ((io.metastore.api.rpc.ResponseHeader) response.getField(header)).getRevision();
    }
}
