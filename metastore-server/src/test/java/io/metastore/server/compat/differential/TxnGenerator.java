package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.process.Requests;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Generates random transactions. Most are valid, and the rest cover every validation error. */
final class TxnGenerator {

    /** The maximum nesting depth, far above what etcd clients use. */
    private static final int MAX_DEPTH = 6;

    private static final int MAX_OPS = 128;

    private final Random random;
    private final Keys keys;
    private final KvGenerator kv;

    TxnGenerator(Random random, Keys keys, KvGenerator kv) {
        this.random = random;
        this.keys = keys;
        this.kv = kv;
    }

    TxnRequest next(InferredState state) {
        TxnRequest txn = any(state);
        return deletes(txn) ? withoutIgnore(txn) : txn;
    }

    private TxnRequest any(InferredState state) {
        int choice = random.nextInt(100);
        if (choice < 2) {
            return sized(state);
        }
        if (choice < 4) {
            return chain(state, 1 + random.nextInt(MAX_DEPTH));
        }
        if (choice < 16) {
            return duplicates();
        }
        return random(state, 0);
    }

    private static boolean deletes(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .anyMatch(op -> op.hasRequestDeleteRange() || (op.hasRequestTxn() && deletes(op.getRequestTxn())));
    }

    /** Whether the txn has an open-ended delete, the only kind that may overlap a put. */
    static boolean deletesToTheLastKey(TxnRequest txn) {
        return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                .anyMatch(op -> op.getRequestDeleteRange().getRangeEnd().equals(Keys.ZERO)
                        || (op.hasRequestTxn() && deletesToTheLastKey(op.getRequestTxn())));
    }

    /** See {@link KnownDifference#PUT_THAT_KEEPS_WHAT_WAS_DELETED}. */
    private static TxnRequest withoutIgnore(TxnRequest txn) {
        TxnRequest.Builder changed = txn.toBuilder();
        Stream.concat(changed.getSuccessBuilderList().stream(), changed.getFailureBuilderList().stream())
                .forEach(op -> {
                    if (op.hasRequestPut()) {
                        op.getRequestPutBuilder().clearIgnoreValue().clearIgnoreLease();
                    } else if (op.hasRequestTxn()) {
                        op.setRequestTxn(withoutIgnore(op.getRequestTxn()));
                    }
                });
        return changed.build();
    }

    /** Puts the bulk keys, so that large ranges return many keys. */
    TxnRequest bulk() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        int from = random.nextInt(Keys.BULK_KEYS - 100);
        for (int i = 0; i < 100; i++) {
            txn.addSuccess(put(Keys.bulk(from + i)));
        }
        return txn.build();
    }

    private TxnRequest random(InferredState state, int depth) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(3); i > 0; i--) {
            txn.addCompare(compare(state));
        }
        boolean readOnly = random.nextInt(6) == 0;
        branch(state, depth, readOnly).forEach(txn::addSuccess);
        branch(state, depth, readOnly).forEach(txn::addFailure);
        return txn.build();
    }

    private List<RequestOp> branch(InferredState state, int depth, boolean readOnly) {
        List<RequestOp> ops = new ArrayList<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            ops.add(op(state, depth, readOnly));
        }
        return ops;
    }

    private RequestOp op(InferredState state, int depth, boolean readOnly) {
        RequestOp.Builder op = RequestOp.newBuilder();
        int choice = readOnly ? 0 : random.nextInt(100);
        if (choice < 30) {
            return op.setRequestRange(kv.range(state)).build();
        }
        if (choice < 70) {
            return op.setRequestPut(kv.put(state)).build();
        }
        if (choice < 85) {
            return op.setRequestDeleteRange(kv.delete()).build();
        }
        if (choice < 98 && depth < MAX_DEPTH) {
            return op.setRequestTxn(random(state, depth + 1)).build();
        }
        return choice < 99 ? op.setRequestRange(kv.range(state)).build() : op.build();
    }

    Compare compare(InferredState state) {
        Keys.Range range = keys.smallRange();
        Compare.Builder compare = Compare.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setResultValue(rarely() ? 9 : random.nextInt(4))
                .setTargetValue(rarely() ? 9 : random.nextInt(5));
        // Usually set the operand that matches the compare target, and occasionally a different one or none.
        int operand = rarely() ? random.nextInt(6) : compare.getTargetValue();
        switch (operand) {
            case 0 -> compare.setVersion(random.nextInt(4));
            case 1 -> compare.setCreateRevision(random.nextBoolean() ? 0 : near(state.revision()));
            case 2 -> compare.setModRevision(random.nextBoolean() ? 0 : near(state.revision()));
            case 3 -> compare.setValue(keys.value());
            case 4 -> compare.setLease(random.nextBoolean() ? 0 : kv.lease(state));
            default -> {}
        }
        return compare.build();
    }

    /** Returns a txn whose operation count is near the limit, at the top level or in a nested txn. */
    private TxnRequest sized(InferredState state) {
        int size = MAX_OPS - 1 + random.nextInt(3);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        switch (random.nextInt(4)) {
            case 0 -> fill(txn, size, true);
            case 1 -> fill(txn, size, false);
            case 2 -> {
                for (int i = 0; i < size; i++) {
                    txn.addCompare(compare(state));
                }
            }
            default -> {
                int outer = 1 + random.nextInt(100);
                TxnRequest.Builder inner = TxnRequest.newBuilder();
                fill(inner, size - outer, random.nextBoolean());
                fill(txn, outer - 1, true);
                txn.addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
            }
        }
        return txn.build();
    }

    private void fill(TxnRequest.Builder txn, int size, boolean success) {
        for (int i = 0; i < size; i++) {
            RequestOp put = put(Keys.utf8("n/%03d/%d".formatted(i, random.nextInt(2))));
            if (success) {
                txn.addSuccess(put);
            } else {
                txn.addFailure(put);
            }
        }
    }

    private TxnRequest chain(InferredState state, int depth) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        if (random.nextBoolean()) {
            txn.addCompare(compare(state));
        }
        RequestOp inner = depth == 0
                ? put(keys.key())
                : RequestOp.newBuilder().setRequestTxn(chain(state, depth - 1)).build();
        return (random.nextInt(4) == 0 ? txn.addFailure(inner) : txn.addSuccess(inner)).build();
    }

    /** Returns a txn that puts and deletes the same keys at several nesting levels, to test the duplicate key check. */
    private TxnRequest duplicates() {
        return duplicates(2, "d" + random.nextInt(2));
    }

    private TxnRequest duplicates(int depth, String prefix) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int branch = 0; branch < 2; branch++) {
            for (int i = random.nextInt(3); i > 0; i--) {
                RequestOp op = duplicate(depth, prefix);
                if (branch == 0) {
                    txn.addSuccess(op);
                } else {
                    txn.addFailure(op);
                }
            }
        }
        return txn.build();
    }

    private RequestOp duplicate(int depth, String prefix) {
        ByteString key = Keys.utf8(prefix + random.nextInt(4));
        RequestOp.Builder op = RequestOp.newBuilder();
        int choice = random.nextInt(10);
        if (choice < 5) {
            return put(key);
        }
        if (choice < 8 || depth == 0) {
            ByteString[] ends = {ByteString.EMPTY, Keys.ZERO, Keys.utf8(prefix + "2"), Keys.utf8(prefix + "~")};
            return op.setRequestDeleteRange(kv.delete().toBuilder().setKey(key).setRangeEnd(ends[random.nextInt(4)]))
                    .build();
        }
        return op.setRequestTxn(duplicates(depth - 1, prefix)).build();
    }

    private RequestOp put(ByteString key) {
        return Requests.op(Requests.put(key, keys.value()));
    }

    private long near(long revision) {
        return revision - random.nextInt(20);
    }

    private boolean rarely() {
        return random.nextInt(40) == 0;
    }
}
