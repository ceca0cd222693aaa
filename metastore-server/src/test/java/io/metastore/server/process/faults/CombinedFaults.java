package io.metastore.server.process.faults;

import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/** A fault while another lasts, or while the cluster recovers from another. */
final class CombinedFaults {

    /** Times the step's delay: from 0.1 to 1.1 s, about as long as a start takes on a machine with nothing else to do. */
    private static final int DELAYS_OF_A_START = 5;

    private final Scene scene;
    private final KillFaults kills;
    private final NetworkFaults links;
    private final PeerNetwork network;

    CombinedFaults(Scene scene, KillFaults kills, NetworkFaults links, PeerNetwork network) {
        this.scene = scene;
        this.kills = kills;
        this.links = links;
        this.network = network;
    }

    String killAgainAtStart(FaultStep step, int victim) {
        String first = kills.end(step, Set.of(victim));
        scene.last(step, Set.of(victim));
        scene.member(victim).launch();
        var starting = step.delay().multipliedBy(DELAYS_OF_A_START);
        LockSupport.parkNanos(starting.toNanos());
        if (!scene.member(victim).isAlive()) {
            throw new AssertionError("%s: member %d does not start".formatted(step, victim));
        }
        String second = kills.end(step, Set.of(victim));
        scene.restart(step, Set.of(victim));
        return "%s, %d ms into its start %s".formatted(first, starting.toMillis(), second);
    }

    String killNextLeaderToo(FaultStep step, int leader) {
        String first = kills.end(step, Set.of(leader));
        int next = scene.awaitLeaderAmong(step, scene.othersThan(Set.of(leader)));
        String second = kills.end(step, Set.of(next));
        // The first is back before the second, which may have entries that nobody else has.
        scene.member(leader).launch();
        scene.member(leader).awaitReady();
        scene.last(step, Set.of(next));
        scene.restart(step, Set.of(next));
        return "%s, of the next leader %s".formatted(first, second);
    }

    String killLeaderOnSlowNetwork(FaultStep step, int leader) {
        String effect = links.whileSlow(step, network.all(), () -> {
            String seen = ", %s, %s".formatted(kills.end(step, Set.of(leader)), scene.awaitOtherLeader(step, leader));
            scene.last(step, Set.of(leader));
            scene.member(leader).launch();
            return seen;
        });
        scene.member(leader).awaitReady();
        scene.awaitAllServe(step);
        return effect;
    }

    /** The follower has missed acknowledged writes when it is needed for a majority: it must vote, and must not win. */
    String killLeaderWhileFollowerLags(FaultStep step, int leader, int follower) {
        String effect = links.whileCut(step, network.around(Set.of(follower)), () -> {
            scene.last(step, Set.of(follower));
            return ", " + kills.end(step, Set.of(leader));
        });
        effect += ", " + scene.awaitOtherLeader(step, leader);
        scene.last(step, Set.of(leader));
        scene.restart(step, Set.of(leader));
        return effect;
    }
}
