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
 * Disconnects removed members, or stops this one, once the Raft configuration without them is committed. That needs a
 * quorum of the old configuration, which for two members is both. A removed sole voter keeps running until another
 * member has caught up, without a timeout. Confined to the maintenance thread.
 */
public final class MemberRemovalMonitor {
    public static final Duration INTERVAL = Duration.ofMillis(100);

    /** After this many ticks (one minute) a removed member stops anyway: peers that need it cannot reach it. */
    static final int TIMEOUT_TICKS = 600;

    private static final Logger LOG = LoggerFactory.getLogger(MemberRemovalMonitor.class);

    private final long self;
    private final Supplier<Set<Long>> removed;
    private final LongPredicate needed;
    private final BooleanSupplier lastVoter;
    private final LongConsumer keep;
    private final LongConsumer cutOff;
    private final Runnable stop;
    private final Set<Long> gone = new HashSet<>();
    /** Ticks since removal while other voters exist. */
    private int ticks;

    /** Ticks since removal as the sole voter. */
    private int ticksAsSoleVoter;

    /**
     * @param removed the IDs removed from the member list
     * @param needed whether Raft still needs a member
     * @param lastVoter whether other members remain but none is a voter yet
     * @param keep keeps accepting a removed member's requests
     * @param cutOff disconnects a member in both directions
     * @param stop stops this member; may run repeatedly
     */
    public MemberRemovalMonitor(
            long self,
            Supplier<Set<Long>> removed,
            LongPredicate needed,
            BooleanSupplier lastVoter,
            LongConsumer keep,
            LongConsumer cutOff,
            Runnable stop) {
        this.self = self;
        this.removed = removed;
        this.needed = needed;
        this.lastVoter = lastVoter;
        this.keep = keep;
        this.cutOff = cutOff;
        this.stop = stop;
    }

    /** Releases removed members that Raft no longer needs. Called periodically. */
    public void tick() {
        for (long id : removed.get()) {
            if (id == self) {
                followSelf();
            } else if (!gone.contains(id)) {
                checkPeer(id);
            }
        }
    }

    private void followSelf() {
        if (lastVoter.getAsBoolean()) {
            ticks = 0; // the next voter still needs this member to commit the removal
            if (ticksAsSoleVoter++ % TIMEOUT_TICKS == 0) {
                LOG.warn("this member was removed but keeps running until another member has caught up and is a voter");
            }
            return;
        }
        ticks++;
        if (ticks >= TIMEOUT_TICKS || !needed.test(self)) {
            stop.run();
        }
    }

    private void checkPeer(long other) {
        if (needed.test(other)) {
            keep.accept(other);
        } else {
            gone.add(other);
            cutOff.accept(other);
        }
    }
}
