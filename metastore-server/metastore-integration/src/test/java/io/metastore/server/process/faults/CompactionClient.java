package io.metastore.server.process.faults;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.LoadClient;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.RecordedWatch;
import io.metastore.server.process.Requests;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Compacts repeatedly on its own thread, mostly at the revision of a delete. A watch from that revision must still
 * receive the delete event, and all members must reject a transaction that reads a compacted revision.
 */
final class CompactionClient implements Runnable {

    private static final long DEADLINE_SECONDS = 3;

    /** Limits the number of watches, because each receives all events until the next compaction. */
    private static final int MAX_WATCHES = 200;

    private final Random random;
    private final List<ProcessMember> members;
    private final List<ResumingWatch> history;
    private final List<LoadClient> transactions;
    private final CallRecorder recorder;
    private final List<RecordedWatch> watches = new ArrayList<>();
    private volatile long revision = 1;
    private volatile boolean stopped;

    /**
     * Creates a client to be started after the watches.
     *
     * @param history the watches that record each member's events
     * @param transactions one dedicated client per member
     */
    CompactionClient(
            long seed,
            List<ProcessMember> members,
            List<ResumingWatch> history,
            List<LoadClient> transactions,
            CallRecorder recorder) {
        this.recorder = recorder;
        this.random = new Random(seed);
        this.members = members;
        this.history = history;
        this.transactions = transactions;
    }

    void stop() {
        stopped = true;
    }

    /** Returns the revision of the last compaction, which may be in flight or have failed; 1 before the first. */
    long revision() {
        return revision;
    }

    /** Call this only after the client's thread has exited. */
    List<RecordedWatch> watches() {
        return watches;
    }

    @Override
    public void run() {
        while (!stopped) {
            int member = random.nextInt(members.size());
            // A new connection may land on an event loop that serves no other watch. Such a loop caches no recent
            // events, so the watch reads from the compacted store.
            ManagedChannel channel = members.get(member).channel();
            try {
                if (compact(recorder.recording("compactions", member, channel))) {
                    watchFromCompactRevision(channel);
                    readCompactedRevision(member);
                }
                Eventually.holds(Duration.ofMillis(200 + random.nextInt(600)), () -> stopped);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** Compacts at a newer revision, if there is one. Returns true if the member acknowledges it. */
    private boolean compact(Channel channel) {
        // Compact only revisions that all watches have received, because compaction erases them.
        long known =
                history.stream().mapToLong(ResumingWatch::lastRevision).min().orElse(revision);
        if (known <= revision) {
            return false;
        }
        revision = next(known);
        try {
            KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .compact(Requests.compact(revision, true));
            return true;
        } catch (StatusRuntimeException noResponse) {
            return false; // the compaction may have been applied, or may still be
        }
    }

    private long next(long known) {
        long any = revision + 1 + (long) (random.nextDouble() * (known - revision));
        long deletion = random.nextInt(4) == 0 ? 0 : history.get(0).lastDeletion(any);
        return deletion > revision ? deletion : any;
    }

    private void watchFromCompactRevision(ManagedChannel channel) {
        if (watches.size() < MAX_WATCHES) {
            watches.add(RecordedWatch.start(
                    channel,
                    WatchCreateRequest.newBuilder()
                            .setKey(ResumingWatch.ZERO)
                            .setRangeEnd(ResumingWatch.ZERO)
                            .setStartRevision(revision)
                            .build()));
        }
    }

    private void readCompactedRevision(int member) {
        LoadClient client = transactions.get(member);
        String id = "past%d-%d".formatted(member, client.calls().size());
        PutRequest put = Requests.put("past/" + member, id + ".0");
        RangeRequest compactedRead = RangeRequest.newBuilder()
                .setKey(ResumingWatch.ZERO)
                .setRevision(revision - 1)
                .build();
        client.call(
                id,
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                        .addSuccess(RequestOp.newBuilder().setRequestRange(compactedRead))
                        .build());
    }
}
