package io.metastore.server.internal.member.running;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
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

    /** The member that the monitor runs in. */
    public interface Host {
        /** The IDs removed from the member list. */
        Set<Long> removed();

        /** Whether Raft still needs a member. */
        boolean isNeeded(long member);

        /** Whether other members remain but none is a voter yet. */
        boolean isLastVoter();

        /** Keeps accepting a removed member's requests. */
        void keep(long member);

        /** Disconnects a member in both directions. */
        void disconnect(long member);

        /** Stops this member; may be called repeatedly. */
        void stop();
    }

    private final long self;
    private final Host host;
    private final Set<Long> gone = new HashSet<>();
    /** Ticks since removal while other voters exist. */
    private int ticks;

    /** Ticks since removal as the sole voter. */
    private int ticksAsSoleVoter;

    public MemberRemovalMonitor(long self, Host host) {
        this.self = self;
        this.host = host;
    }

    /** Releases removed members that Raft no longer needs. Called periodically. */
    public void tick() {
        for (long id : host.removed()) {
            if (id == self) {
                followSelf();
            } else if (!gone.contains(id)) {
                checkPeer(id);
            }
        }
    }

    private void followSelf() {
        if (host.isLastVoter()) {
            ticks = 0; // the next voter still needs this member to commit the removal
            if (ticksAsSoleVoter++ % TIMEOUT_TICKS == 0) {
                LOG.warn("this member was removed but keeps running until another member has caught up and is a voter");
            }
            return;
        }
        ticks++;
        if (ticks >= TIMEOUT_TICKS || !host.isNeeded(self)) {
            host.stop();
        }
    }

    private void checkPeer(long other) {
        if (host.isNeeded(other)) {
            host.keep(other);
        } else {
            gone.add(other);
            host.disconnect(other);
        }
    }
}
