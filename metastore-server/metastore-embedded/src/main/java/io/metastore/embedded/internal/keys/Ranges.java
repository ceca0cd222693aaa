package io.metastore.embedded.internal.keys;

import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Reads a range that spans the reserved keys as its two other parts, so that its count and its limit ignore them. */
final class Ranges {
    private Ranges() {}

    static List<RequestOp> split(RangeRequest request) {
        return new Keys(request.getKey(), request.getRangeEnd())
                .withoutReserved().stream()
                        .map(part -> RequestOp.newBuilder()
                                .setRequestRange(
                                        request.toBuilder().setKey(part.start()).setRangeEnd(part.end()))
                                .build())
                        .toList();
    }

    static RangeResponse merge(RangeRequest request, TxnResponse parts) {
        RangeResponse first = parts.getResponses(0).getResponseRange();
        RangeResponse second = parts.getResponses(1).getResponseRange();
        List<KeyValue> entries = new ArrayList<>(first.getKvsList());
        entries.addAll(second.getKvsList());
        if (request.getSortTarget() == RangeRequest.SortTarget.CREATE) {
            Comparator<KeyValue> oldestFirst = Comparator.comparingLong(KeyValue::getCreateRevision);
            entries.sort(
                    request.getSortOrder() == RangeRequest.SortOrder.DESCEND ? oldestFirst.reversed() : oldestFirst);
        }
        int kept = (int) Math.min(entries.size(), request.getLimit());
        return RangeResponse.newBuilder()
                .setHeader(parts.getHeader())
                .addAllKvs(entries.subList(0, kept))
                .setCount(first.getCount() + second.getCount())
                .setMore(first.getMore() || second.getMore() || kept < entries.size())
                .build();
    }

    /** The version, revisions and lease of an absent key are 0, and its value fails every comparison. */
    static boolean holdsIfAbsent(Compare compare) {
        long operand =
                compare.getVersion() | compare.getCreateRevision() | compare.getModRevision() | compare.getLease();
        return compare.getTarget() != Compare.CompareTarget.VALUE
                && switch (compare.getResult()) {
                    case LESS -> 0 < operand;
                    case GREATER -> 0 > operand;
                    default -> operand == 0;
                };
    }
}
