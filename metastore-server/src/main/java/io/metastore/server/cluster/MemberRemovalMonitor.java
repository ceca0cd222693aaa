package io.metastore.server.cluster;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts off members that were removed, and stops this one if it was, when raft can do without: its configuration follows
 * the member list, and a majority of the old one has to agree on that. Of two members that is both. The only
 * one with a vote goes on until another has caught up, however long that takes. Its state is the maintenance thread's.
 */
public final class MemberRemovalMonitor {
    public static final Duration INTERVAL = Duration.ofMillis(100);

    /** After so many looks, a minute, this member stops all the same: whoever needs it does not reach it. */
    static final int PATIENCE = 600;

    private static final Logger LOG = LoggerFactory.getLogger(MemberRemovalMonitor.class);

    private final long self;
    private final Supplier<Set<Long>> removed;
    private final LongPredicate needed;
    private final BooleanSupplier lastWithVote;
    private final LongConsumer keep;
    private final LongConsumer cutOff;
    private final Runnable stop;
    private final Set<Long> gone = new HashSet<>();
    /** Since this member was removed and others have a vote. */
    private int looks;

    /** Since it was removed and nobody else has one. */
    private int looksAsLast;

    /**
     * @param removed all who were removed from the member list
     * @param needed whether raft cannot do without a member yet
     * @param lastWithVote whether others are left, and none of them has a vote yet
     * @param keep has a member heard although it was removed
     * @param cutOff has a member neither called nor heard any more
     * @param stop may be run again and again
     */
    public MemberRemovalMonitor(
            long self,
            Supplier<Set<Long>> removed,
            LongPredicate needed,
            BooleanSupplier lastWithVote,
            LongConsumer keep,
            LongConsumer cutOff,
            Runnable stop) {
        this.self = self;
        this.removed = removed;
        this.needed = needed;
        this.lastWithVote = lastWithVote;
        this.keep = keep;
        this.cutOff = cutOff;
        this.stop = stop;
    }

    /** Looks who may go now. Called again and again. */
    public void follow() {
        for (long id : removed.get()) {
            if (id == self) {
                followSelf();
            } else if (!gone.contains(id)) {
                follow(id);
            }
        }
    }

    private void followSelf() {
        if (lastWithVote.getAsBoolean()) {
            looks = 0; // whoever gets a vote at last has yet to agree with this member on going on alone
            if (looksAsLast++ % PATIENCE == 0) {
                LOG.warn("this member was removed, and goes on until another has caught up and has a vote");
            }
            return;
        }
        looks++;
        if (looks >= PATIENCE || !needed.test(self)) {
            stop.run();
        }
    }

    private void follow(long other) {
        if (needed.test(other)) {
            keep.accept(other);
        } else {
            gone.add(other);
            cutOff.accept(other);
        }
    }
}
