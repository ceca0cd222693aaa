package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.server.compat.differential.KnownDifference.Pair;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Normalizes ties in a sorted response by ordering equal sort values by key. If the limit truncated the last group,
 * only its size and sort value are kept. An incorrectly sorted response is left unchanged.
 */
final class SortTies {

    /** Up to this length, Go uses insertion sort, which is stable. */
    private static final int STABLE_UP_TO = 12;

    private static final Comparator<ByteString> BYTES = ByteString.unsignedLexicographicalComparator();

    private SortTies() {}

    static Pair normalize(Message request, Pair pair) {
        if (request instanceof RangeRequest range
                && pair.first() instanceof RangeResponse a
                && pair.second() instanceof RangeResponse b) {
            return new Pair(normalize(range, a), normalize(range, b));
        }
        if (request instanceof TxnRequest txn
                && pair.first() instanceof TxnResponse a
                && pair.second() instanceof TxnResponse b) {
            return new Pair(normalize(txn, a), normalize(txn, b));
        }
        return pair;
    }

    private static TxnResponse normalize(TxnRequest txn, TxnResponse response) {
        List<RequestOp> ops = response.getSucceeded() ? txn.getSuccessList() : txn.getFailureList();
        TxnResponse.Builder normalized = response.toBuilder();
        for (int i = 0; i < Math.min(ops.size(), response.getResponsesCount()); i++) {
            var op = normalized.getResponsesBuilder(i);
            if (ops.get(i).hasRequestRange() && op.hasResponseRange()) {
                op.setResponseRange(normalize(ops.get(i).getRequestRange(), op.getResponseRange()));
            } else if (ops.get(i).hasRequestTxn() && op.hasResponseTxn()) {
                op.setResponseTxn(normalize(ops.get(i).getRequestTxn(), op.getResponseTxn()));
            }
        }
        return normalized.build();
    }

    private static RangeResponse normalize(RangeRequest range, RangeResponse response) {
        if (range.getSortTarget() == SortTarget.KEY || response.getCount() <= STABLE_UP_TO) {
            return response;
        }
        List<KeyValue> kvs = response.getKvsList();
        boolean valuesAreBlank = range.getSortTarget() == SortTarget.VALUE && range.getKeysOnly();
        if (!valuesAreBlank && !isSorted(range, kvs)) {
            return response;
        }
        List<KeyValue> normalized = new ArrayList<>();
        int from = 0;
        while (from < kvs.size()) {
            int to = from + 1;
            while (to < kvs.size() && (valuesAreBlank || sameGroup(range, kvs.get(from), kvs.get(to)))) {
                to++;
            }
            boolean cut = to == kvs.size() && response.getMore();
            group(range, kvs.subList(from, to), cut, normalized);
            from = to;
        }
        return response.toBuilder().clearKvs().addAllKvs(normalized).build();
    }

    private static void group(RangeRequest range, List<KeyValue> group, boolean cut, List<KeyValue> normalized) {
        if (!cut) {
            group.stream().sorted(Comparator.comparing(KeyValue::getKey, BYTES)).forEach(normalized::add);
            return;
        }
        group.forEach(kv -> normalized.add(onlySortValue(range.getSortTarget(), kv)));
    }

    private static KeyValue onlySortValue(SortTarget target, KeyValue kv) {
        KeyValue.Builder kept = KeyValue.newBuilder();
        switch (target) {
            case VERSION -> kept.setVersion(kv.getVersion());
            case CREATE -> kept.setCreateRevision(kv.getCreateRevision());
            case MOD -> kept.setModRevision(kv.getModRevision());
            case VALUE -> kept.setValue(kv.getValue());
            case KEY, UNRECOGNIZED -> kept.setKey(kv.getKey());
        }
        return kept.build();
    }

    private static boolean isSorted(RangeRequest range, List<KeyValue> kvs) {
        int sign = range.getSortOrder() == SortOrder.DESCEND ? -1 : 1;
        for (int i = 1; i < kvs.size(); i++) {
            if (sign * compare(range.getSortTarget(), kvs.get(i - 1), kvs.get(i)) > 0) {
                return false;
            }
        }
        return true;
    }

    private static int compare(SortTarget target, KeyValue a, KeyValue b) {
        return switch (target) {
            case VERSION -> Long.compare(a.getVersion(), b.getVersion());
            case CREATE -> Long.compare(a.getCreateRevision(), b.getCreateRevision());
            case MOD -> Long.compare(a.getModRevision(), b.getModRevision());
            case VALUE -> BYTES.compare(a.getValue(), b.getValue());
            case KEY, UNRECOGNIZED -> BYTES.compare(a.getKey(), b.getKey());
        };
    }

    private static boolean sameGroup(RangeRequest range, KeyValue a, KeyValue b) {
        return Objects.equals(onlySortValue(range.getSortTarget(), a), onlySortValue(range.getSortTarget(), b));
    }
}
