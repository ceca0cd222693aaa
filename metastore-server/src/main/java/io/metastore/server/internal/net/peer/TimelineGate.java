package io.metastore.server.internal.net.peer;

import io.metastore.server.internal.net.peer.TimelineClaim.Relation;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Compares the peers' timelines with this member's. Thread-safe. */
final class TimelineGate {
    /** The method by which a member reports a new claim on an open connection. */
    static final String ANNOUNCE = "History";

    static final String MISMATCH = "history mismatch";

    /** The Raft RPCs that can change the receiver's vote or log. */
    static final Set<String> CHANGING = Set.of("AppendEntries", "InstallSnapshot", "RequestVote", "TimeoutNow");

    /** This member dials twice a second, so an older mismatch is that of a peer that has stopped. */
    private static final long MISMATCH_NANOS = Duration.ofSeconds(5).toNanos();

    private static final int MAX_MISMATCHES = 64;

    private final Supplier<@Nullable TimelineClaim> own;

    /** The latest claims of the connected peers. */
    private final Map<Long, TimelineClaim> claims = new ConcurrentHashMap<>();

    private final Set<Long> unproven = ConcurrentHashMap.newKeySet();
    private final Map<Long, Long> mismatchNanos = new ConcurrentHashMap<>();

    TimelineGate(Supplier<@Nullable TimelineClaim> own) {
        this.own = own;
    }

    /** Records the claim of a peer that passed the handshake. */
    void connected(long member, @Nullable TimelineClaim claim) {
        disconnected(member);
        mismatchNanos.remove(member);
        if (claim != null) {
            claims.put(member, claim);
        }
        if (TimelineClaim.relation(own.get(), claim) != Relation.SAME) {
            unproven.add(member);
        }
    }

    void disconnected(long member) {
        claims.remove(member);
        unproven.remove(member);
    }

    void announced(long member, @Nullable TimelineClaim claim) {
        if (claim == null) {
            disconnected(member);
        } else {
            claims.put(member, claim);
        }
    }

    /**
     * Compares the claims again after one has changed, and returns the peers to disconnect. A trusted peer never becomes
     * unproven: of the members that found a cluster together, any can be the first to store the timeline ID.
     */
    Set<Long> compareAgain() {
        Set<Long> others = new HashSet<>();
        claims.forEach((member, claim) -> {
            Relation relation = TimelineClaim.relation(own.get(), claim);
            if (relation == Relation.SAME) {
                unproven.remove(member);
            } else if (relation == Relation.OTHER) {
                unproven.add(member);
                others.add(member);
            }
        });
        return others;
    }

    boolean allows(long member, String method) {
        return unproven.isEmpty() || !unproven.contains(member) || !CHANGING.contains(method);
    }

    /** Records that the server at a member's URL has another timeline. A caller proves nothing: it may be a copy. */
    void mismatched(long member) {
        if (mismatchNanos.size() >= MAX_MISMATCHES) {
            mismatchNanos.clear();
        }
        mismatchNanos.put(member, System.nanoTime());
    }

    /** The running peers that have another timeline. */
    Set<Long> others() {
        if (mismatchNanos.isEmpty()) {
            return Set.of();
        }
        mismatchNanos.values().removeIf(seen -> System.nanoTime() - seen > MISMATCH_NANOS);
        return Set.copyOf(mismatchNanos.keySet());
    }
}
