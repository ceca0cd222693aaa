package io.metastore.storage.state;

import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.Compare.CompareResult;
import io.metastore.api.rpc.Compare.CompareTarget;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.ReadView;
import java.util.List;
import java.util.function.Predicate;

/**
 * Evaluates a transaction's compares. Thread-safe; the result depends only on the view.
 */
final class Compares {

    private Compares() {}

    static boolean allHold(List<Compare> compares, ReadView view) {
        for (Compare compare : compares) {
            if (!holds(compare, view)) {
                return false;
            }
        }
        return true;
    }

    /**
     * A compare must hold for every key in its range.
     */
    private static boolean holds(Compare compare, ReadView view) {
        KeyRange range = KeyRange.fromRequest(compare.getKey(), compare.getRangeEnd());
        if (range.isSingleKey()) {
            Head head = compare.getTarget() == CompareTarget.VALUE
                    ? view.head(range.start())
                    : view.metadata(range.start());
            return head == null ? holdsForNoKey(compare) : holds(compare, head);
        }
        boolean[] any = new boolean[1];
        Predicate<Head> test = head -> {
            any[0] = true;
            return holds(compare, head);
        };
        boolean all = compare.getTarget() == CompareTarget.VALUE
                ? view.forEachHead(range, test)
                : view.forEachMetadata(range, test);
        return any[0] ? all : holdsForNoKey(compare);
    }

    /**
     * A missing key has zero for its numeric fields, but no value, so a value compare fails.
     */
    private static boolean holdsForNoKey(Compare compare) {
        return compare.getTarget() != CompareTarget.VALUE && resultHolds(compare, compareNumbers(compare, 0, 0, 0, 0));
    }

    private static boolean holds(Compare compare, Head head) {
        if (compare.getTarget() == CompareTarget.VALUE) {
            // An operand whose type does not match the target is treated as empty.
            return resultHolds(compare, head.compareValue(compare.getValue()));
        }
        return resultHolds(
                compare,
                compareNumbers(compare, head.version(), head.createRevision(), head.modRevision(), head.lease()));
    }

    /**
     * An operand whose type does not match the target is treated as 0. An unknown target compares
     * as equal.
     */
    private static int compareNumbers(
            Compare compare, long version, long createRevision, long modRevision, long lease) {
        return switch (compare.getTarget()) {
            case VERSION -> Long.compare(version, compare.getVersion());
            case CREATE -> Long.compare(createRevision, compare.getCreateRevision());
            case MOD -> Long.compare(modRevision, compare.getModRevision());
            case LEASE -> Long.compare(lease, compare.getLease());
            case VALUE, UNRECOGNIZED -> 0;
        };
    }

    /**
     * An unknown operator evaluates to true.
     */
    private static boolean resultHolds(Compare compare, int result) {
        CompareResult wanted = compare.getResult();
        return switch (wanted) {
            case EQUAL -> result == 0;
            case NOT_EQUAL -> result != 0;
            case GREATER -> result > 0;
            case LESS -> result < 0;
            case UNRECOGNIZED -> true;
        };
    }
}
