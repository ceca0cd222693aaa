package io.metastore.server.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.metastore.storage.cluster.MemberStore;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Whether this member is the one that others know by its id. One that has lost its data, and found nobody to ask, has
 * begun as if it were new. It is found out when another says that it has served, and must not vote then. Any thread.
 *
 * <p>One that has founded its cluster alone serves at once, and has data of its own from then on, at its next start
 * too. But nobody can know it whom it does not know.
 */
public final class DataLossDetector {

    /**
     * So long after it has founded a cluster alone a member ends when it is found out. Others that run call it within
     * seconds. Those that come later may be left of a cluster that was given up: they are not heard, but this one may
     * have data by then that count.
     */
    static final Duration YOUNG = Duration.ofMinutes(1);

    private final MemberStore members;
    private final boolean begins;
    private final LongSupplier nanoTime;
    private final long sinceNanos;
    private final Runnable onLoss;
    /** Whether it has founded its cluster alone, and its log had nobody else when it was opened. */
    private volatile boolean alone;

    @GuardedBy("this")
    private boolean served;

    @GuardedBy("this")
    private boolean lost;

    /**
     * Begins with what the data directory says.
     *
     * @param served whether this member has served from here, or is to serve without asking anybody
     * @param foundedAlone whether its cluster began with nobody else: who knows it must be known here first
     * @param begins whether there were no data here before this start
     * @param onLoss told that the data is gone, perhaps again and again; must not block for long
     */
    public DataLossDetector(
            MemberStore members,
            boolean served,
            boolean foundedAlone,
            boolean begins,
            LongSupplier nanoTime,
            Runnable onLoss) {
        this.members = members;
        this.served = served;
        this.alone = foundedAlone;
        this.begins = begins;
        this.nanoTime = nanoTime;
        this.sinceNanos = nanoTime.getAsLong();
        this.onLoss = onLoss;
    }

    /** The log has others. The state may not have them yet: it can be behind the log after a kill. */
    public void hasOthersInLog() {
        alone = false;
    }

    /**
     * From here on others may hear that this member serves.
     *
     * @return false if it was found out before: then it must not
     */
    public synchronized boolean serves() {
        served = !lost;
        return served;
    }

    /** Asked when another member says that this one has served: whether that is known here, too. */
    synchronized boolean isRemembered(long teller) {
        boolean toldByStranger = alone
                && members.members().size() <= 1
                && members.removed().isEmpty()
                && members.find(teller).isEmpty();
        boolean young = begins && nanoTime.getAsLong() - sinceNanos < YOUNG.toNanos();
        if (!served || (toldByStranger && young)) {
            lost = true;
            onLoss.run();
        }
        return served && !toldByStranger;
    }
}
