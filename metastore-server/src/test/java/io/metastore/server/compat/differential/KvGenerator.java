package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Requests;
import java.util.List;
import java.util.Random;

/** Generates random KV requests that use every option, with valid and invalid values. */
final class KvGenerator {

    private static final long UNKNOWN_LEASE = 987_654_321;
    private static final long[] ODD_LIMITS = {-5, Long.MIN_VALUE, 1L << 31, (1L << 32) + 3, Long.MAX_VALUE};

    private final Random random;
    private final Keys keys;

    KvGenerator(Random random, Keys keys) {
        this.random = random;
        this.keys = keys;
    }

    RangeRequest range(InferredState state) {
        Keys.Range range = keys.range();
        RangeRequest.Builder request = RangeRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setRevision(revision(state))
                .setSerializable(random.nextInt(3) == 0)
                .setKeysOnly(random.nextInt(6) == 0)
                .setCountOnly(random.nextInt(8) == 0);
        if (random.nextInt(3) == 0) {
            request.setLimit(
                    random.nextInt(20) == 0 ? ODD_LIMITS[random.nextInt(ODD_LIMITS.length)] : random.nextInt(15));
        }
        if (random.nextInt(2) == 0) {
            request.setSortOrderValue(random.nextInt(3)).setSortTargetValue(random.nextInt(5));
        }
        if (random.nextInt(60) == 0) {
            request.setSortOrderValue(random.nextInt(6) - 1).setSortTargetValue(random.nextInt(9) - 1);
        }
        if (random.nextInt(6) == 0) {
            bounds(request, state);
        }
        // KnownDifference.LIMIT_OF_A_SORT_WITHOUT_ORDER
        if (request.getSortOrder() == RangeRequest.SortOrder.NONE
                && request.getSortTarget() != RangeRequest.SortTarget.KEY
                && request.getLimit() > 0) {
            request.setSortOrder(RangeRequest.SortOrder.ASCEND);
        }
        return request.build();
    }

    /** Returns a RangeStream request, usually without sorting and filters, which RangeStream does not support. */
    RangeRequest stream(InferredState state) {
        RangeRequest request = range(state);
        if (random.nextInt(10) == 0) {
            // Avoid a sort target without an order: KnownDifference.STREAM_SORTED_WITHOUT_ORDER.
            return request.getSortOrder() == RangeRequest.SortOrder.NONE
                    ? request.toBuilder().clearSortTarget().build()
                    : request;
        }
        return request.toBuilder()
                .clearSortOrder()
                .clearSortTarget()
                .clearMinModRevision()
                .clearMaxModRevision()
                .clearMinCreateRevision()
                .clearMaxCreateRevision()
                .build();
    }

    PutRequest put(InferredState state) {
        PutRequest.Builder put = PutRequest.newBuilder()
                .setKey(keys.key())
                .setValue(keys.value())
                .setPrevKv(random.nextInt(3) == 0);
        if (random.nextInt(5) == 0) {
            put.setLease(lease(state));
        }
        if (random.nextInt(15) == 0) {
            put.setIgnoreValue(true);
            if (random.nextInt(8) != 0) {
                put.clearValue();
            }
        }
        if (random.nextInt(15) == 0) {
            put.setIgnoreLease(true);
            if (random.nextInt(8) != 0) {
                put.clearLease();
            }
        }
        return put.build();
    }

    DeleteRangeRequest delete() {
        Keys.Range range = keys.smallRange();
        return DeleteRangeRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setPrevKv(random.nextBoolean())
                .build();
    }

    CompactionRequest compact(InferredState state) {
        long revision = switch (random.nextInt(10)) {
            case 0 -> state.revision() + 1 + random.nextInt(3);
            case 1 -> state.compacted();
            case 2 -> random.nextInt(3) - 1;
            case 3, 4 -> state.revision();
            default -> between(state.compacted() + 1, state.revision());
        };
        while (state.mayHoldReplacedKeys(revision)) {
            revision--;
        }
        return Requests.compact(revision, random.nextBoolean());
    }

    /** Returns a request just above the Raft request size limit, or above the transport's limit. */
    Rpc tooLarge() {
        int size = random.nextBoolean() ? (1536 << 10) + random.nextInt(100_000) : (2048 << 10) + random.nextInt(1_000);
        ByteString large = ByteString.copyFrom(new byte[size]);
        return switch (random.nextInt(4)) {
            case 0 ->
                Rpc.of(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder().setKey(large).build());
            case 1 ->
                Rpc.of(
                        KVGrpc.getRangeStreamMethod(),
                        RangeRequest.newBuilder().setKey(large).build());
            case 2 ->
                Rpc.of(
                        KVGrpc.getDeleteRangeMethod(),
                        DeleteRangeRequest.newBuilder().setKey(large).build());
            default -> Rpc.of(KVGrpc.getPutMethod(), Requests.put(Keys.utf8("large"), large));
        };
    }

    long lease(InferredState state) {
        List<Long> leases = state.leases();
        return leases.isEmpty() || random.nextInt(12) == 0 ? UNKNOWN_LEASE : leases.get(random.nextInt(leases.size()));
    }

    /** Returns a revision to read: usually current, often historical, sometimes compacted or in the future. */
    long revision(InferredState state) {
        int choice = random.nextInt(100);
        if (choice < 60) {
            return 0;
        }
        if (choice < 88) {
            return between(Math.max(1, state.compacted()), state.revision());
        }
        if (choice < 92) {
            return Math.max(0, state.compacted() - random.nextInt(3));
        }
        if (choice < 96) {
            return state.revision() + 1 + random.nextInt(5);
        }
        return choice < 98 ? -1 - random.nextInt(5) : Long.MAX_VALUE;
    }

    private void bounds(RangeRequest.Builder request, InferredState state) {
        for (int i = 1 + random.nextInt(2); i > 0; i--) {
            long bound = random.nextInt(10) == 0 ? -1 : between(Math.max(1, state.revision() - 300), state.revision());
            switch (random.nextInt(4)) {
                case 0 -> request.setMinModRevision(bound);
                case 1 -> request.setMaxModRevision(bound);
                case 2 -> request.setMinCreateRevision(bound);
                default -> request.setMaxCreateRevision(bound);
            }
        }
    }

    private long between(long low, long high) {
        return high <= low ? low : low + (long) (random.nextDouble() * (high - low + 1));
    }
}
