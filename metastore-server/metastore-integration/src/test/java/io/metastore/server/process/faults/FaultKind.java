package io.metastore.server.process.faults;

/**
 * The faults for a three-member cluster. The leader is determined at injection time. A kill, partition or power cut
 * that hits one of three members hits two of five, except in {@link CombinedFaults}.
 *
 * <p>Bit flips spare the last frame of the Raft log, because recovery cannot tell corruption there from a torn write.
 */
enum FaultKind {
    KILL_LEADER,
    KILL_FOLLOWER,
    KILL_ALL,
    PAUSE_LEADER,
    PAUSE_FOLLOWER,
    /** All followers pause for less than an election timeout, so commits stall briefly. */
    HICCUP,
    /** The leadership moves to a follower and back. */
    LEADER_ELECTED_AGAIN,
    /** The writes that a follower forwards reach the leader when it leads again, several terms later. */
    LATE_FORWARDS,
    /** The callers of an isolated follower cancel their writes, and the leader changes before the follower returns. */
    CALLERS_LEAVE,
    LEADER_ALONE,
    FOLLOWER_ALONE,
    /** The leader's outgoing messages are dropped; incoming ones arrive. */
    LEADER_NOT_HEARD,
    LEADER_HEARS_NOTHING,
    /** Peers cannot connect to the leader, as if a firewall blocked them. Its outbound connections still work. */
    LEADER_NOT_CALLED,
    /** The leader's peer connections are reset and refused as if it had exited, but clients still reach it. */
    LEADER_SEEMS_DEAD,
    FOLLOWER_NOT_HEARD,
    FOLLOWER_HEARS_NOTHING,
    /** The leader and one follower do not reach each other; the other follower reaches both. */
    LEADER_AND_FOLLOWER_APART,
    ALL_ALONE,
    /** Five members: the leader and one follower are partitioned from the other three. */
    LEADER_IN_MINORITY,
    /** Five members: two followers are partitioned from the other three. */
    FOLLOWERS_IN_MINORITY,
    /** Five members: two pairs cannot reach each other, but both reach the fifth member. */
    BRIDGE,
    /** Five members: each reaches only its two neighbours, so each sees a different majority. */
    RING,
    /** One member's clients get no responses. In half of the cases they are also disconnected and cannot reconnect. */
    CLIENTS_CUT,
    SLOW_LEADER,
    SLOW_NETWORK,
    /** A member is killed, and killed again during startup. */
    KILL_AGAIN_AT_START,
    /** The leader is killed, and so is its successor as soon as it reports leadership. */
    KILL_NEXT_LEADER_TOO,
    KILL_LEADER_ON_SLOW_NETWORK,
    /** A follower is isolated until the leader has been killed. */
    KILL_LEADER_WHILE_FOLLOWER_LAGS,
    /** The leader loses its unsynced writes. */
    POWER_CUT_LEADER(Capability.DISKS),
    POWER_CUT_FOLLOWER(Capability.DISKS),
    POWER_CUT_ALL(Capability.DISKS),
    /** All disk I/O starts failing with EIO. */
    DISK_FAILS(Capability.DISKS),
    /** Free space is so low that the member must raise an alarm, and all members reject requests that add data. */
    DISK_NEARLY_FULL(Capability.DISKS),
    /** The disk is full: every write that grows a file fails with ENOSPC. */
    DISK_FULL(Capability.DISKS),
    /** One fsync of the log returns EIO and later ones succeed, as in the kernel. */
    LOG_SYNC_FAILS(Capability.PRELOAD),
    /** One fsync of a RocksDB file returns EIO, and later ones succeed. */
    STATE_SYNC_FAILS(Capability.PRELOAD),
    /** One member's clock jumps minutes forward or back, and is then corrected. */
    CLOCK_OF_ONE_JUMPS(Capability.PRELOAD),
    /** The leader's clock jumps forward and the followers' clocks jump back, several times. */
    CLOCKS_JUMP_APART(Capability.PRELOAD),
    /** Bits flip in fsynced, committed log entries of a stopped member, which is then replaced. */
    LOG_BIT_FLIPS,
    /** Bits flip in the RocksDB files of a stopped member, which is then replaced. */
    STATE_BITS_FLIP,
    /** Bits flip in entries of the running leader's log that a lagging follower needs. */
    LIVE_LOG_CORRUPTION,
    /** Bits flip in the running leader's snapshot, which a lagging follower needs. */
    LIVE_SNAPSHOT_CORRUPTION,
    LIVE_SST_CORRUPTION,
    /** This kind and the next run on a separate member; see {@link ValueFileFaults}. */
    LIVE_BLOB_CORRUPTION,
    LIVE_SPILL_CORRUPTION,
    /** The Raft log directory is replaced with an older copy. */
    OLDER_LOG,

    /** A member's whole directory is replaced with an older copy, and it starts beside the members that lag. */
    OLDER_DIRECTORY,
    /** A member restarts with a default locale that has non-ASCII digits. */
    FOREIGN_LOCALE,
    UNREACHABLE_NOTIFY_SOCKET,
    KILL_LEARNER,
    /** This kind and the next run on a separate cluster; see {@link IdleClusterFaults}. */
    KILL_IDLE_LEARNER,
    MISSED_PROMOTION,
    /** This kind and the next three are an operator's routine; see {@link MaintenanceFaults}. */
    TRANSFER_LEADERSHIP,
    ROLLING_RESTART,
    REPLACE_MEMBER,
    INSTALL_SNAPSHOT,
    /** A member is killed while a thread is blocked at the step's failpoint. */
    KILL_AT_FAILPOINT,
    POWER_CUT_AT_FAILPOINT(Capability.DISKS);

    private final Capability capability;

    FaultKind() {
        this(Capability.NONE);
    }

    FaultKind(Capability capability) {
        this.capability = capability;
    }

    /** Returns the machine capability that this fault requires. */
    Capability capability() {
        return capability;
    }

    /**
     * Whether the fault applies to this cluster size. On three members, five-member partitions are duplicates or
     * no-ops.
     */
    boolean fits(int members, int learners) {
        return switch (this) {
            case LEADER_IN_MINORITY, FOLLOWERS_IN_MINORITY, BRIDGE, RING -> members == 5;
            case KILL_LEARNER -> learners > 0;
            default -> true;
        };
    }

    /** Whether the fault takes too long for the single short round of a normal build. */
    boolean isSlow() {
        return switch (this) {
            case LIVE_LOG_CORRUPTION, LIVE_SNAPSHOT_CORRUPTION, LIVE_SPILL_CORRUPTION, MISSED_PROMOTION -> true;
            case ROLLING_RESTART, REPLACE_MEMBER, INSTALL_SNAPSHOT -> true;
            case CALLERS_LEAVE -> true; // ConditionsIT runs it in every build
            default -> false;
        };
    }

    /** Whether the fault requires a failpoint. */
    boolean isAtFailpoint() {
        return this == KILL_AT_FAILPOINT || this == POWER_CUT_AT_FAILPOINT;
    }

    /** Whether a writable quorum remains, so that writes must continue during the fault. */
    boolean leavesMajority() {
        return switch (this) {
            case KILL_ALL, OLDER_DIRECTORY, ALL_ALONE, POWER_CUT_ALL, DISK_NEARLY_FULL, DISK_FULL -> false;
            default -> true;
        };
    }
}
