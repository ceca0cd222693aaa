package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.history.Violation.Rule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Faults that cut or slow down the links between members, or between a member and its clients. */
final class NetworkFaults {

    private final Scene scene;
    private final ClusterLoad load;
    private final PeerNetwork network;

    NetworkFaults(Scene scene, PeerNetwork network) {
        this.scene = scene;
        this.load = scene.load();
        this.network = network;
    }

    /** Isolates a minority, which must serve no linearizable reads while the majority keeps serving. */
    String cutOff(FaultStep step, Set<Integer> victims, Collection<Link> links, int leader) {
        return healed(step, whileCut(step, links, () -> {
            List<String> seen = new ArrayList<>();
            if (victims.contains(leader) && step.kind().leavesMajority()) {
                scene.awaitLeaderAmong(step, scene.othersThan(victims));
                seen.add(", another leader");
            }
            victims.forEach(victim -> seen.add(probeIsolatedMember(step, victim)));
            scene.last(step, victims);
            return String.join("", seen);
        }));
    }

    private String probeIsolatedMember(FaultStep step, int victim) {
        if (!load.answers(victim, false)) {
            return ", no linearizable read of member %d".formatted(victim);
        }
        scene.violated(Rule.MINORITY_DOES_NOT_ANSWER, "%s: member %d reads alone".formatted(step, victim));
        return ", but member %d reads alone".formatted(victim);
    }

    /** Cuts the links. All members except the victim must keep serving. */
    String partition(FaultStep step, Collection<Link> links, int victim) {
        return healed(step, whileCut(step, links, () -> {
            scene.last(step, Set.of(victim));
            return "";
        }));
    }

    /** Cuts the links so that several overlapping majorities remain. One of them must keep serving. */
    String overlap(FaultStep step, Collection<Link> links) {
        return healed(step, whileCut(step, links, () -> ", writes at members " + scene.lastWithAnyMajority(step)));
    }

    String shutOut(FaultStep step, int leader) {
        PeerProxy door = network.proxyBefore(leader);
        door.shut();
        Eventually.await(Scene.EFFECT_BOUND, () -> step + " refuses somebody", () -> door.refused() > 0);
        String other = scene.awaitOtherLeader(step, leader);
        scene.last(step, Set.of(leader));
        String effect = "%d connections refused, %s".formatted(door.refused(), other);
        network.heal();
        return healed(step, effect);
    }

    /** The followers elect a successor early, while the old leader still considers itself the leader. */
    String feignExit(FaultStep step, int leader) {
        long before = earlyPreVotes();
        network.set(network.around(Set.of(leader)), Link.State.CUT, Duration.ZERO);
        String effect = scene.awaitOtherLeader(step, leader) + probeIsolatedMember(step, leader);
        scene.last(step, Set.of(leader));
        network.heal();
        return healed(step, "%d early pre-votes, %s".formatted(earlyPreVotes() - before, effect));
    }

    private long earlyPreVotes() {
        return scene.everyone().stream()
                .flatMap(member -> scene.member(member).log().lines())
                .filter(line -> line.contains("the leader refuses connections"))
                .count();
    }

    String slow(FaultStep step, Collection<Link> links) {
        return healed(step, whileSlow(step, links, () -> {
            scene.last(step, Set.of());
            return "";
        }));
    }

    String cutClients(FaultStep step, int victim) {
        ClientLink link = load.linkTo(victim);
        long before = link.lostBytes();
        link.cut(step.reset());
        Scene.require(!load.answers(victim, true), step, "cut off and answers");
        Eventually.await(Scene.EFFECT_BOUND, () -> step + " loses something", () -> link.lostBytes() > before);
        scene.last(step, Set.of(victim));
        String effect = "%s%d bytes lost, no answer"
                .formatted(step.reset() ? "connections reset, " : "", link.lostBytes() - before);
        link.mend();
        return healed(step, effect);
    }

    /** Cuts the links, runs the action and restores them. Returns evidence of the cut plus the action's result. */
    String whileCut(FaultStep step, Collection<Link> links, Supplier<String> meanwhile) {
        network.set(links, step.reset() ? Link.State.CUT : Link.State.HELD, Duration.ZERO);
        Map<Link, Link.Counts> before = counts(links);
        Eventually.await(Scene.EFFECT_BOUND, () -> step + " stops something", () -> links.stream()
                .anyMatch(link -> link.counts().stopped() > before.get(link).stopped()));
        String seen = meanwhile.get();
        before.forEach((link, counts) ->
                Scene.require(link.counts().passed() == counts.passed(), step, "bytes passed on " + link));
        network.heal();
        return "%s on %d links, none passed%s"
                .formatted(step.reset() ? "connections reset" : "bytes held", links.size(), seen);
    }

    /** Like {@link #whileCut}, but slows the links down. */
    String whileSlow(FaultStep step, Collection<Link> links, Supplier<String> meanwhile) {
        long before = delayed(links);
        network.set(links, Link.State.SLOW, step.delay());
        Eventually.await(Scene.EFFECT_BOUND, () -> step + " delays something", () -> delayed(links) > before);
        String seen = meanwhile.get();
        network.heal();
        return "%d pieces late by %d ms each%s"
                .formatted(delayed(links) - before, step.delay().toMillis(), seen);
    }

    private String healed(FaultStep step, String effect) {
        scene.awaitAllServe(step);
        return effect;
    }

    private static long delayed(Collection<Link> links) {
        return links.stream().mapToLong(link -> link.counts().delayed()).sum();
    }

    private static Map<Link, Link.Counts> counts(Collection<Link> links) {
        return links.stream().collect(Collectors.toMap(link -> link, Link::counts));
    }
}
