package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.TcpProxy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/** Faults that tempt a member to refuse a write that could succeed, or to apply one twice. */
final class LeaderChangeFaults {

    /** Shorter than an election timeout and than the clients' deadlines. */
    private static final Duration HICCUP = Duration.ofMillis(400);

    /** The leader closes a connection that stays silent for 15 s, and slow transfers can take that long. */
    private static final int ATTEMPTS = 3;

    private final FaultContext context;
    private final PeerNetwork network;
    private final MaintenanceFaults maintenance;

    LeaderChangeFaults(FaultContext context, PeerNetwork network, MaintenanceFaults maintenance) {
        this.context = context;
        this.network = network;
        this.maintenance = maintenance;
    }

    String hiccup(FaultStep step, int leader) {
        Set<Integer> followers = context.votersExcept(Set.of(leader));
        followers.forEach(follower -> context.member(follower).pause());
        try {
            context.errors().wakeClients();
            LockSupport.parkNanos(HICCUP.toNanos());
        } finally {
            followers.forEach(follower -> context.member(follower).resume());
        }
        context.awaitAllServe(step);
        return "members %s were stopped for %d ms".formatted(followers, HICCUP.toMillis());
    }

    String electAgain(FaultStep step, int leader, int follower) {
        maintenance.moveLeader(step, follower);
        context.errors().wakeClients();
        maintenance.moveLeader(step, leader);
        context.awaitAllServe(step);
        return "member %d leads again after member %d".formatted(leader, follower);
    }

    /**
     * The follower learns that its forwarded writes were not appended in their term, and proposes them again. The
     * originals then reach their recipient when it leads again, three terms later.
     */
    String delayForwards(FaultStep step, int leader, int follower) {
        int other = context.votersExcept(Set.of(leader, follower)).iterator().next();
        TcpProxy proxy = network.proxy(leader);
        long delivered = 0;
        for (int attempt = 0; attempt < ATTEMPTS && delivered == 0; attempt++) {
            proxy.holdRequests(PeerNetwork.over(network.link(follower, leader)));
            try {
                // The follower's other clients may all be waiting for reads.
                CompletableFuture<?> put = CompletableFuture.runAsync(
                        () -> context.load().put(follower, "probe/late", 0),
                        task -> new Thread(task, "late-put").start());
                Eventually.await(
                        FaultContext.EFFECT_TIMEOUT, () -> step + " holds requests", () -> proxy.heldBytes() > 0);
                LockSupport.parkNanos(step.delay().toNanos());
                List.of(other, follower, leader).forEach(next -> maintenance.moveLeader(step, next));
                put.join();
            } finally {
                delivered = proxy.releaseRequests();
            }
            context.awaitAllServe(step);
        }
        FaultContext.require(delivered > 0, step, "the leader closed the held connections");
        return "%d bytes from member %d reached member %d three terms late".formatted(delivered, follower, leader);
    }
}
