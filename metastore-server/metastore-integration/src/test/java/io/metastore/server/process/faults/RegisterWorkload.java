package io.metastore.server.process.faults;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.process.Requests;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates single-key requests that treat a key as a register: get, put, compare-and-swap and delete. A group of
 * clients shares a few keys, and switches to new ones every few hundred calls to keep each history short enough for the
 * linearizability search.
 */
final class RegisterWorkload {

    /** The key prefix reserved for registers. */
    static final String PREFIX = "r/";

    private static final int REGISTERS = 3;
    private static final int CALLS_PER_GENERATION = 600;
    private static final int NEWEST_VERSIONS = 12;

    private final Random random;
    private final int client;
    private final Generation generation;

    /** Selects the keys that a group of clients currently shares. */
    static final class Generation {

        private final int group;
        private final AtomicLong calls = new AtomicLong();

        Generation(int group) {
            this.group = group;
        }

        String current() {
            return group + "." + calls.getAndIncrement() / CALLS_PER_GENERATION;
        }
    }

    RegisterWorkload(long seed, int client, Generation generation) {
        this.random = new Random(seed);
        this.client = client;
        this.generation = generation;
    }

    Message next(String id) {
        ByteString key = text("%s%s/%d".formatted(PREFIX, generation.current(), random.nextInt(REGISTERS)));
        int choice = random.nextInt(100);
        if (choice < 35) {
            return read(key);
        }
        if (choice < 40) {
            return read(key).toBuilder().setSerializable(true).build();
        }
        if (choice < 60) {
            return Requests.put(key, text(id + ".0")).toBuilder()
                    .setPrevKv(random.nextBoolean())
                    .build();
        }
        if (choice < 92) {
            return TxnRequest.newBuilder()
                    .addCompare(Compare.newBuilder()
                            .setKey(key)
                            .setTarget(Compare.CompareTarget.VERSION)
                            .setVersion(random.nextInt(NEWEST_VERSIONS)))
                    .addSuccess(Requests.op(Requests.put(key, text(id + ".0"))))
                    .addFailure(RequestOp.newBuilder().setRequestRange(read(key)))
                    .build();
        }
        return TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(
                                DeleteRangeRequest.newBuilder().setKey(key).setPrevKv(random.nextBoolean())))
                .addSuccess(Requests.op(Requests.put(text("marker/r%02d".formatted(client)), text(id + ".0"))))
                .build();
    }

    private static RangeRequest read(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).build();
    }

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
