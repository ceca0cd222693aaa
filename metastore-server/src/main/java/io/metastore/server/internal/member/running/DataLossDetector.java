package io.metastore.server.internal.member.running;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.metastore.storage.cluster.MemberStore;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Detects that this member has lost its data. If no peer was reachable at start-up, such a member starts as new. It
 * must not vote once a peer reports that it has served before. Thread-safe.
 *
 * <p>Suppose that m1 was the only initial member, and m2 was added later. If m1 loses its disk, it founds a new cluster
 * and serves at once, so it has data again. Its loss shows when m2, which the new member list lacks, reports that m1
 * has served.
 *
 * <p>Such a member rejects the caller, and stops only within its first minute. A later caller may belong to an
 * abandoned cluster, and the new data may matter by then, so {@code RelatedClusters} decides.
 *
 * <p>A new cluster waits a full election timeout before its first election, where etcd shortens the wait. Members that
 * were added later redial twice a second, so they can report the loss before empty initial members elect a leader.
 */
public final class DataLossDetector {

    /**
     * How long after bootstrapping alone a member exits on detecting data loss. Running peers connect within seconds.
     * Later ones may belong to an abandoned cluster, and this member may have valuable data by then, so they are only
     * rejected.
     */
    public static final Duration YOUNG = Duration.ofMinutes(1);

    private final MemberStore members;
    private final boolean firstStart;
    private final LongSupplier nanoTime;
    private final long sinceNanos;
    private final Runnable onLoss;
    /** Whether this member bootstrapped alone and its log had no other member when opened. */
    private volatile boolean alone;

    private volatile boolean othersInLog;

    @GuardedBy("this")
    private boolean served;

    @GuardedBy("this")
    private boolean lost;

    /**
     * Starts from the state of the data directory.
     *
     * @param served whether this member has served from this directory, or will serve without consulting peers
     * @param bootstrappedAlone whether it was the only initial member, so that it must know every peer that knows it
     * @param firstStart whether the directory had no data before this start
     * @param onLoss called on data loss, possibly repeatedly; must not block for long
     */
    public DataLossDetector(
            MemberStore members,
            boolean served,
            boolean bootstrappedAlone,
            boolean firstStart,
            LongSupplier nanoTime,
            Runnable onLoss) {
        this.members = members;
        this.served = served;
        this.alone = bootstrappedAlone;
        this.firstStart = firstStart;
        this.nanoTime = nanoTime;
        this.sinceNanos = nanoTime.getAsLong();
        this.onLoss = onLoss;
    }

    /** Records that the log has other members. After a crash the state can lag behind the log. */
    public void hasOthersInLog() {
        alone = false;
        othersInLog = true;
    }

    /** Whether the log had other members when it was opened; false until then. */
    boolean hadOthersInLog() {
        return othersInLog;
    }

    /**
     * Call before peers can learn that this member serves.
     *
     * @return false if data loss was detected, in which case it must not serve
     */
    public synchronized boolean serves() {
        served = !lost;
        return served;
    }

    /** A member that started empty has lost that timeline. A restored or forced one has left it on purpose. */
    void servedInOtherTimeline(long reporter) {
        if (firstStart) {
            var _ = isRemembered(reporter);
        }
    }

    /** Whether this member has just founded a cluster alone, so that its former peers may still call. */
    boolean isProvisional() {
        return isStillAlone() && firstStart && nanoTime.getAsLong() - sinceNanos < YOUNG.toNanos();
    }

    private boolean isStillAlone() {
        return alone && members.members().size() <= 1 && members.removed().isEmpty();
    }

    /** Whether local state confirms a peer's report that this member has served. */
    synchronized boolean isRemembered(long reporter) {
        boolean reportedByUnknownPeer = isStillAlone() && members.find(reporter).isEmpty();
        if (!served || (reportedByUnknownPeer && isProvisional())) {
            lost = true;
            onLoss.run();
        }
        return served && !reportedByUnknownPeer;
    }
}
