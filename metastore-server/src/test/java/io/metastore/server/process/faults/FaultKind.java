package io.metastore.server.process.faults;

/**
 * What can happen to a cluster of three. Who leads is looked up when it happens. Of five members two are killed, cut off or
 * without power where it is one of three, but for the {@link CombinedFaults}.
 */
enum FaultKind {
    KILL_LEADER,
    KILL_FOLLOWER,
    KILL_ALL,
    PAUSE_LEADER,
    PAUSE_FOLLOWER,
    LEADER_ALONE,
    FOLLOWER_ALONE,
    /** What the leader sends is lost, what it is sent arrives. */
    LEADER_NOT_HEARD,
    LEADER_HEARS_NOTHING,
    /** Nobody can connect to the leader, as behind a firewall. The connections that it makes work, both ways. */
    LEADER_NOT_CALLED,
    /** The leader's peer connections are reset and refused as if it had exited, but clients still reach it. */
    LEADER_SEEMS_DEAD,
    FOLLOWER_NOT_HEARD,
    FOLLOWER_HEARS_NOTHING,
    /** The leader and one follower do not reach each other; the other follower reaches both. */
    LEADER_AND_FOLLOWER_APART,
    ALL_ALONE,
    /** Of five: the leader keeps one follower, and the other three each other. */
    LEADER_IN_MINORITY,
    /** Of five: two followers have only each other. */
    FOLLOWERS_IN_MINORITY,
    /** Of five: two and two do not reach each other, and all reach the fifth. */
    BRIDGE,
    /** Of five: each reaches its two neighbours, so each sees a majority and no two see the same. */
    RING,
    /** The clients of one member get no answers; in half of the cases they lose their connections, and can make none. */
    CLIENTS_CUT,
    SLOW_LEADER,
    SLOW_NETWORK,
    /** Killed, and again while it starts. */
    KILL_AGAIN_AT_START,
    /** The leader, and its successor as soon as that says that it leads. */
    KILL_NEXT_LEADER_TOO,
    KILL_LEADER_ON_SLOW_NETWORK,
    /** A follower is alone, and is let back when the leader is dead. */
    KILL_LEADER_WHILE_FOLLOWER_LAGS,
    /** What was not yet on the leader's disk is gone. */
    POWER_CUT_LEADER(Means.DISKS),
    POWER_CUT_FOLLOWER(Means.DISKS),
    POWER_CUT_ALL(Means.DISKS),
    /** From one moment on the disk answers everything with EIO. */
    DISK_FAILS(Means.DISKS),
    /** So little room is left that the member must raise an alarm, and none of them takes what needs more. */
    DISK_NEARLY_FULL(Means.DISKS),
    /** No byte is left: ENOSPC for whatever grows. */
    DISK_FULL(Means.DISKS),
    /** One sync of the log answers EIO, and the ones after it success, as the kernel does. */
    LOG_SYNC_FAILS(Means.PRELOAD),
    /** The same for a file of the state. */
    STATE_SYNC_FAILS(Means.PRELOAD),
    /** Minutes ahead or back, and right again. */
    CLOCK_OF_ONE_JUMPS(Means.PRELOAD),
    /** The leader's ahead, the others' back, and again, several times. */
    CLOCKS_JUMP_APART(Means.PRELOAD),
    /** In what was synced and committed, of a member that is down; it is replaced. */
    LOG_BIT_FLIPS,
    /** The same in the files of the state. */
    STATE_BITS_FLIP,
    /** Bits flip in entries of the running leader's log that a lagging follower needs. */
    LIVE_LOG_CORRUPTION,
    /** Bits flip in the running leader's snapshot, which a lagging follower needs. */
    LIVE_SNAPSHOT_CORRUPTION,
    LIVE_SST_CORRUPTION,
    /** This kind and the next run on a separate member; see {@link ValueFileFaults}. */
    LIVE_BLOB_CORRUPTION,
    LIVE_SPILL_CORRUPTION,
    /** An older copy of the log directory is put back. */
    OLDER_LOG,
    /** The default locale has other digits than ASCII. */
    FOREIGN_LOCALE,
    UNREACHABLE_NOTIFY_SOCKET,
    KILL_LEARNER,
    /** This kind and the next run on a separate cluster; see {@link IdleClusterFaults}. */
    KILL_IDLE_LEARNER,
    MISSED_PROMOTION,
    /** While a thread stands at the failpoint that the step names. */
    KILL_AT_FAILPOINT,
    POWER_CUT_AT_FAILPOINT(Means.DISKS);

    private final Means means;

    FaultKind() {
        this(Means.NONE);
    }

    FaultKind(Means means) {
        this.means = means;
    }

    /** What the machine must have for it. */
    Means means() {
        return means;
    }

    /** Whether it can happen to so many members. Among three the shapes of five are others of this list, or cut nothing. */
    boolean fits(int members, int learners) {
        return switch (this) {
            case LEADER_IN_MINORITY, FOLLOWERS_IN_MINORITY, BRIDGE, RING -> members == 5;
            case KILL_LEARNER -> learners > 0;
            default -> true;
        };
    }

    /** Whether it takes too long for the single short round of a build. */
    boolean isSlow() {
        return switch (this) {
            case LIVE_LOG_CORRUPTION, LIVE_SNAPSHOT_CORRUPTION, LIVE_SPILL_CORRUPTION, MISSED_PROMOTION -> true;
            default -> false;
        };
    }

    /** Whether its step has to name a failpoint. */
    boolean isAtFailpoint() {
        return this == KILL_AT_FAILPOINT || this == POWER_CUT_AT_FAILPOINT;
    }

    /** Whether two members that take writes are left, so that writes must go on while it lasts. */
    boolean leavesMajority() {
        return switch (this) {
            case KILL_ALL, ALL_ALONE, POWER_CUT_ALL, DISK_NEARLY_FULL, DISK_FULL -> false;
            default -> true;
        };
    }
}
