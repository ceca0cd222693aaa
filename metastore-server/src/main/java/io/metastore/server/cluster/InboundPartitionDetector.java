package io.metastore.server.cluster;

import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has another member lead when the others cannot call this one, as behind a firewall that lets nothing in. Heartbeats and their
 * answers travel on the leader's own connections, so raft sees nothing wrong, while what the others forward never arrives.
 *
 * <p>Only where those others are a majority: else they could elect nobody, and the leader serves its own clients at least. Its
 * state is the maintenance thread's.
 */
public final class InboundPartitionDetector {
    private static final Logger LOG = LoggerFactory.getLogger(InboundPartitionDetector.class);

    /** Between two calls of {@link #follow}. */
    public static final Duration INTERVAL = Duration.ofMillis(250);

    /** More than an attempt to connect that gets no answer takes, with the pause before the next. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final Duration MOST_PATIENCE = Duration.ofMinutes(1);

    private final Supplier<Set<Long>> votersLed;
    private final LongPredicate isOneWay;
    private final LongSupplier nanoTime;
    private final BooleanSupplier handOver;
    private long patienceNanos = PATIENCE.toNanos();
    private boolean uncalled;
    private long sinceNanos;

    /**
     * Makes one that has been called until now.
     *
     * @param votersLed all members with a vote while this one leads, else none
     * @param isOneWay whether this member has a connection to one that has none to it
     * @param handOver begins to have another lead, without waiting; false if raft refuses that for now
     */
    public InboundPartitionDetector(
            Supplier<Set<Long>> votersLed, LongPredicate isOneWay, LongSupplier nanoTime, BooleanSupplier handOver) {
        this.votersLed = votersLed;
        this.isOneWay = isOneWay;
        this.nanoTime = nanoTime;
        this.handOver = handOver;
    }

    /** Called again and again. */
    public void follow() {
        long now = nanoTime.getAsLong();
        Set<Long> voters = votersLed.get();
        long silent = voters.stream().filter(isOneWay::test).count();
        if (silent <= voters.size() / 2) {
            uncalled = false;
            if (!voters.isEmpty()) {
                patienceNanos = PATIENCE.toNanos();
            }
        } else if (!uncalled) {
            // From this look, not from the one before: the process may have stood still in between.
            uncalled = true;
            sinceNanos = now;
        } else if (now - sinceNanos >= patienceNanos && handOver.getAsBoolean()) {
            LOG.warn("other members cannot call this leader, one of them is to lead members={}", silent);
            // They may be unable to call anybody. Then the lead comes back, and each attempt holds up writes.
            patienceNanos = Math.min(2 * patienceNanos, MOST_PATIENCE.toNanos());
            sinceNanos = now;
        }
    }
}
