package io.metastore.server.internal.features.backup.continuous;

import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/** Consecutive {@link Increment} files of a backup. Lookups are binary searches, which read only a few files. */
public record LogRange(List<Increment> increments, long clusterId, Position start, Position end) {

    static LogRange of(List<Increment> increments) throws IOException {
        Increment first = increments.getFirst();
        return new LogRange(
                List.copyOf(increments),
                first.clusterId(),
                first.start(),
                increments.getLast().end());
    }

    boolean contains(long index) {
        return start.index() <= index && index <= end.index();
    }

    /** The increments from the first one that reaches the index. */
    public List<Increment> from(long index) throws IOException {
        return increments.subList(countWhile(position -> position.index() < index), increments.size());
    }

    /** The increments that hold the entries after one index, up to and including another. */
    public List<Increment> between(long after, long last) throws IOException {
        int from = countWhile(position -> position.index() <= after);
        int to = Math.min(increments.size(), countWhile(position -> position.index() < last) + 1);
        return increments.subList(from, Math.max(from, to));
    }

    public Position atIndex(long index) throws IOException {
        int count = countWhile(position -> position.index() < index);
        if (count < increments.size() && increments.get(count).end().index() == index) {
            return increments.get(count).end();
        }
        return lastWhile(position -> position.index() <= index);
    }

    /** The first exact position that follows the index, or the end. */
    public Position after(long index) throws IOException {
        int count = countWhile(position -> position.index() <= index);
        Position[] found = {end};
        if (count < increments.size()) {
            increments.get(count).verify().forEach(entry -> {
                found[0] = entry.position();
                return found[0].index() <= index || !found[0].exact();
            });
        }
        return found[0];
    }

    /** The position before the first entry that fails a test, which all later entries must fail too. */
    public Position lastWhile(Predicate<Position> test) throws IOException {
        int count = countWhile(test);
        if (count == increments.size()) {
            return end;
        }
        Position[] found = {increments.get(count).start()};
        increments.get(count).verify().forEach(entry -> {
            boolean passes = test.test(entry.position());
            if (passes) {
                found[0] = entry.position();
            }
            return passes;
        });
        return found[0];
    }

    /** The last time at which the member was in sync with a quorum, or 0. */
    long confirmedUntil() throws IOException {
        for (Increment increment : increments.reversed()) {
            if (!increment.inSync().equals(InSync.NEVER)) {
                return increment.inSync().until();
            }
        }
        return 0;
    }

    /** The number of leading increments whose end passes the test. */
    private int countWhile(Predicate<Position> test) throws IOException {
        int low = test.test(end) ? increments.size() : 0;
        int high = increments.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (test.test(increments.get(middle).end())) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
