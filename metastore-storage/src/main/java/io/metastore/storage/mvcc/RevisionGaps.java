package io.metastore.storage.mvcc;

import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.mvcc.internal.record.Meta;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/**
 * The revisions that restores and forces have skipped, because a lost history may have used them. Immutable.
 *
 * <p>If a snapshot of revision 40 is restored and continues at 900, revisions 41 to 899 are a gap. A client that asks for one of them has
 * seen lost writes, and gets the compaction error.
 *
 * @param gaps oldest first
 */
public record RevisionGaps(List<Gap> gaps) {
    public static final RevisionGaps NONE = new RevisionGaps(List.of());

    /** The revisions strictly between two that exist. */
    public record Gap(long after, long next) {
        long size() {
            return next - after - 1;
        }
    }

    /** Decodes the result of {@link #bounds}. */
    public static RevisionGaps of(long... bounds) {
        List<Gap> gaps = new ArrayList<>();
        for (int i = 0; i < bounds.length; i += 2) {
            if (i + 1 == bounds.length || bounds[i] < (i == 0 ? 1 : bounds[i - 1]) || bounds[i + 1] <= bounds[i]) {
                throw new IllegalArgumentException("malformed revision gaps " + Arrays.toString(bounds));
            }
            gaps.add(new Gap(bounds[i], bounds[i + 1]));
        }
        return new RevisionGaps(List.copyOf(gaps));
    }

    public static RevisionGaps read(EngineReader engine) {
        return of(Meta.GAPS.read(engine));
    }

    public void write(EngineBatch batch) {
        Meta.GAPS.put(batch, bounds());
    }

    /** Both bounds of each gap, ascending. */
    public long[] bounds() {
        return gaps.stream()
                .flatMapToLong(gap -> LongStream.of(gap.after, gap.next))
                .toArray();
    }

    RevisionGaps with(Gap newest) {
        return of(LongStream.concat(Arrays.stream(bounds()), LongStream.of(newest.after, newest.next))
                .toArray());
    }

    /** The gaps that end after the revision. */
    public RevisionGaps beyond(long revision) {
        return new RevisionGaps(gaps.stream().filter(gap -> gap.next > revision).toList());
    }

    /** The revision that follows the newest gap, or 0. */
    public long end() {
        return gaps.isEmpty() ? 0 : gaps.getLast().next;
    }

    public boolean contains(long revision) {
        return roundUp(revision) != revision;
    }

    /** The revision itself, or the one that follows its gap. */
    public long roundUp(long revision) {
        for (int i = gaps.size() - 1; i >= 0 && revision < gaps.get(i).next; i--) {
            if (revision > gaps.get(i).after) {
                return gaps.get(i).next;
            }
        }
        return revision;
    }

    /** The revision that lies {@code count} existing revisions before another; not positive if there are too few. */
    public long minus(long revision, long count) {
        long result = ordinal(revision) - count;
        for (Gap gap : gaps) {
            result += result > gap.after ? gap.size() : 0;
        }
        return result;
    }

    /**
     * Where to compact for a client's request. Clients subtract a number from the current revision, so a request inside a gap
     * keeps that many existing revisions. Empty if that leaves nothing to compact.
     */
    public OptionalLong compactionFor(long requested, long current, long compacted) {
        if (!contains(requested) || requested <= compacted) {
            return OptionalLong.of(requested);
        }
        long target = minus(current, current - requested);
        return target > Math.max(0, compacted) ? OptionalLong.of(target) : OptionalLong.empty();
    }

    /** The number of existing revisions after {@code from}, up to {@code to}. */
    public long distance(long from, long to) {
        return ordinal(to) - ordinal(from);
    }

    /** The existing revision halfway between two others, rounded up. */
    public long middle(long from, long to) {
        return minus(to, distance(from, to) / 2);
    }

    /** The number that the revision would have without gaps. */
    private long ordinal(long revision) {
        long skipped = 0;
        for (Gap gap : gaps) {
            skipped += Math.clamp(revision - gap.after, 0, gap.size());
        }
        return revision - skipped;
    }
}
