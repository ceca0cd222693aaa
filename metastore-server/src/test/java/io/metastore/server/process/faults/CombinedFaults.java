package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/** Injects a second fault during a first one, or while the cluster recovers from it. */
final class CombinedFaults {

    /** The message that a member logs before it opens its data. */
    private static final String STARTING = "\"starting\"";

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
        ProcessMember member = scene.member(victim);
        member.launch();
        Eventually.await(
                Scene.WORK_BOUND,
                () -> step + ": the start of member " + victim,
                () -> member.logOfThisStart().contains(STARTING) || !member.isAlive());
        // The seed picks a moment during startup. The result reports whether startup had already completed.
        LockSupport.parkNanos(step.lasting().toNanos() / 2);
        if (!member.isAlive()) {
            throw new AssertionError("%s: member %d does not start".formatted(step, victim));
        }
        String second = kills.end(step, Set.of(victim));
        String when = member.hasBeenReady() ? "just after" : "during";
        scene.restart(step, Set.of(victim));
        return "%s, %s its start %s".formatted(first, when, second);
    }

    String killNextLeaderToo(FaultStep step, int leader) {
        String first = kills.end(step, Set.of(leader));
        int next = scene.awaitLeaderAmong(step, scene.othersThan(Set.of(leader)));
        String second = kills.end(step, Set.of(next));
        // The first leader restarts before the second, which may have unreplicated entries.
        scene.member(leader).launch();
        scene.member(leader).awaitReady();
        scene.last(step, Set.of(next));
        scene.restart(step, Set.of(next));
        return "%s, of the next leader %s".formatted(first, second);
    }

    String killLeaderOnSlowNetwork(FaultStep step, int leader) {
        String effect = links.whileSlow(step, network.all(), () -> {
            String ended = kills.end(step, Set.of(leader));
            // The slow network also delays each election round.
            scene.awaitLeaderAmong(step, scene.othersThan(Set.of(leader)), Scene.WORK_BOUND);
            scene.last(step, Set.of(leader));
            return ", %s, another leader".formatted(ended);
        });
        scene.restart(step, Set.of(leader));
        return effect;
    }

    /**
     * The follower has missed acknowledged writes, and a three-member cluster needs its vote for the next election. If
     * the follower won, those writes would be lost.
     */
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
