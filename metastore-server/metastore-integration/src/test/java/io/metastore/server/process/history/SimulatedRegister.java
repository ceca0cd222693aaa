package io.metastore.server.process.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.process.Requests;
import io.metastore.server.process.history.Call.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * A correct history of one register, generated from a seed. A test injects a fault by supplying its own execution of a
 * call. Response headers are correct but are not checked.
 */
final class SimulatedRegister {

    static final ByteString KEY = ByteString.copyFromUtf8("r/0");

    private static final int STEP_NANOS = 100;
    private static final int CALLS_PER_LOST_RESPONSE = 20;

    private final Random random;
    private final long[] freeFrom;
    private final ModelStore now = new ModelStore();
    private final List<ModelStore> past = new ArrayList<>();
    private final List<Call> calls = new ArrayList<>();
    private long time = STEP_NANOS;

    SimulatedRegister(long seed, int clients) {
        this.random = new Random(seed);
        this.freeFrom = new long[clients];
    }

    List<Call> calls() {
        return calls;
    }

    long version() {
        return now.keys().containsKey(KEY) ? now.keys().get(KEY).getVersion() : 0;
    }

    /** Returns a random earlier state of the store. */
    ModelStore randomPastState() {
        return past.get(random.nextInt(past.size()));
    }

    /** Adds overlapping calls. Some get no response, and whether or when they took effect is unknown. */
    void overlap(int number) {
        overlap(number, false);
    }

    /**
     * Adds overlapping calls with known outcomes. Calls without a response are puts that are read before the next call
     * begins, so they cannot explain a later observation.
     */
    void overlapWithKnownOutcomes(int number) {
        overlap(number, true);
    }

    private void overlap(int number, boolean knownOutcomes) {
        for (int end = calls.size() + number; calls.size() < end; time += STEP_NANOS) {
            int client = random.nextInt(freeFrom.length);
            if (freeFrom[client] >= time) {
                continue;
            }
            Message request = anyRequest();
            boolean mayBeLost = !knownOutcomes || request instanceof PutRequest;
            boolean lost = mayBeLost && random.nextInt(CALLS_PER_LOST_RESPONSE) == 0;
            long invoked = Math.max(freeFrom[client] + 1, time - random.nextInt(3 * STEP_NANOS));
            long returned = time + 1 + random.nextInt(3 * STEP_NANOS);
            record(
                    client,
                    request,
                    invoked,
                    returned,
                    lost,
                    store -> store.execute(request).response());
            if (lost && knownOutcomes) {
                isolated(read());
            }
        }
    }

    /** Adds a call that overlaps no other. */
    void isolated(Message request) {
        isolated(request, store -> store.execute(request).response());
    }

    /** Adds a non-overlapping call with a faulty execution. */
    void isolated(Message request, Function<ModelStore, Message> execution) {
        long invoked = Math.max(time, LongStream.of(freeFrom).max().orElse(0)) + 1;
        record(0, request, invoked, invoked + 1, false, execution);
        time = invoked + 4 * STEP_NANOS;
    }

    private void record(
            int client,
            Message request,
            long invoked,
            long returned,
            boolean lost,
            Function<ModelStore, Message> execution) {
        past.add(copy());
        Message response = execution.apply(now);
        freeFrom[client] = returned;
        calls.add(new Call(
                client + "-" + calls.size(),
                client,
                0,
                request,
                invoked,
                returned,
                lost ? Outcome.UNKNOWN : Outcome.OK,
                lost ? null : response));
    }

    /** Returns an independent copy of the store. */
    ModelStore copy() {
        ModelStore copy = new ModelStore();
        copy.replay(now.keys().values().stream()
                .map(kv -> Event.newBuilder().setKv(kv).build())
                .toList());
        return copy;
    }

    private Message anyRequest() {
        int choice = random.nextInt(10);
        if (choice < 4) {
            return read();
        }
        if (choice < 6) {
            return put().toBuilder().setPrevKv(random.nextBoolean()).build();
        }
        return choice < 9 ? putIfVersion(random.nextInt(6)) : delete();
    }

    static RangeRequest read() {
        return RangeRequest.newBuilder().setKey(KEY).build();
    }

    /** Returns a put whose value is unique in the history. */
    PutRequest put() {
        return Requests.put(KEY, ByteString.copyFromUtf8("value-" + calls.size()));
    }

    TxnRequest putIfVersion(long version) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(KEY)
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setVersion(version))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put()))
                .addFailure(RequestOp.newBuilder().setRequestRange(read()))
                .build();
    }

    static TxnRequest delete() {
        return TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(
                                DeleteRangeRequest.newBuilder().setKey(KEY).setPrevKv(true)))
                .build();
    }
}
