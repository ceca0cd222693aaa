package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.TcpProxy;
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

    private final FaultContext context;
    private final ClusterLoad load;
    private final PeerNetwork network;

    NetworkFaults(FaultContext context, PeerNetwork network) {
        this.context = context;
        this.load = context.load();
        this.network = network;
    }

    /** Isolates a minority, which must serve no linearizable reads while the majority keeps serving. */
    String cutOff(FaultStep step, Set<Integer> victims, Collection<Link> links, int leader) {
        return awaitRecovery(step, whileCut(step, links, () -> {
            List<String> observed = new ArrayList<>();
            if (victims.contains(leader) && step.kind().leavesMajority()) {
                context.awaitLeaderAmong(step, context.votersExcept(victims));
                observed.add(", another leader");
            }
            victims.forEach(victim -> observed.add(probeIsolatedMember(step, victim)));
            context.sustain(step, victims);
            return String.join("", observed);
        }));
    }

    private String probeIsolatedMember(FaultStep step, int victim) {
        if (!load.responds(victim, false)) {
            return ", no linearizable read of member %d".formatted(victim);
        }
        context.violated(
                Rule.MINORITY_DOES_NOT_SERVE,
                "%s: member %d served a linearizable read while isolated".formatted(step, victim));
        return ", but member %d served a linearizable read while isolated".formatted(victim);
    }

    /** Cuts the links. All members except the victim must keep serving. */
    String partition(FaultStep step, Collection<Link> links, int victim) {
        return awaitRecovery(step, whileCut(step, links, () -> {
            context.sustain(step, Set.of(victim));
            return "";
        }));
    }

    /** Cuts the links so that several overlapping majorities remain. One of them must keep serving. */
    String overlap(FaultStep step, Collection<Link> links) {
        return awaitRecovery(
                step, whileCut(step, links, () -> ", writes at members " + context.sustainWithAnyMajority(step)));
    }

    String blockInbound(FaultStep step, int leader) {
        TcpProxy inbound = network.proxy(leader);
        inbound.shut();
        Eventually.await(
                FaultContext.EFFECT_TIMEOUT, () -> step + " refuses a connection", () -> inbound.refused() > 0);
        String other = context.awaitOtherLeader(step, leader);
        context.sustain(step, Set.of(leader));
        String effect = "%d connections refused, %s".formatted(inbound.refused(), other);
        network.heal();
        return awaitRecovery(step, effect);
    }

    /** The followers elect a successor early, while the old leader still considers itself the leader. */
    String simulateExit(FaultStep step, int leader) {
        long before = earlyPreVotes();
        network.set(network.around(Set.of(leader)), Link.State.CUT, Duration.ZERO);
        String effect = context.awaitOtherLeader(step, leader) + probeIsolatedMember(step, leader);
        context.sustain(step, Set.of(leader));
        network.heal();
        return awaitRecovery(step, "%d early pre-votes, %s".formatted(earlyPreVotes() - before, effect));
    }

    private long earlyPreVotes() {
        return context.voters().stream()
                .flatMap(member -> context.member(member).log().lines())
                .filter(line -> line.contains("the leader refuses connections"))
                .count();
    }

    String slow(FaultStep step, Collection<Link> links) {
        return awaitRecovery(step, whileSlow(step, links, () -> {
            context.sustain(step, Set.of());
            return "";
        }));
    }

    String cutClients(FaultStep step, int victim) {
        ClientLink link = load.linkTo(victim);
        long before = link.lostBytes();
        link.cut(step.reset());
        FaultContext.require(!load.responds(victim, true), step, "the disconnected member still responds");
        Eventually.await(FaultContext.EFFECT_TIMEOUT, () -> step + " drops traffic", () -> link.lostBytes() > before);
        context.sustain(step, Set.of(victim));
        String effect = "%s%d bytes lost, no response"
                .formatted(step.reset() ? "connections reset, " : "", link.lostBytes() - before);
        link.heal();
        return awaitRecovery(step, effect);
    }

    /** Cuts the links, runs the action and restores them. Returns evidence of the cut plus the action's result. */
    String whileCut(FaultStep step, Collection<Link> links, Supplier<String> action) {
        network.set(links, step.reset() ? Link.State.CUT : Link.State.HELD, Duration.ZERO);
        Map<Link, Link.Counts> before = counts(links);
        Eventually.await(
                FaultContext.EFFECT_TIMEOUT,
                () -> step + " blocks traffic",
                () -> links.stream()
                        .anyMatch(link ->
                                link.counts().stopped() > before.get(link).stopped()));
        String observed = action.get();
        before.forEach((link, counts) ->
                FaultContext.require(link.counts().passed() == counts.passed(), step, "bytes passed on " + link));
        network.heal();
        return "%s on %d links, none passed%s"
                .formatted(step.reset() ? "connections reset" : "bytes held", links.size(), observed);
    }

    /** Like {@link #whileCut}, but slows the links down. */
    String whileSlow(FaultStep step, Collection<Link> links, Supplier<String> action) {
        long before = delayed(links);
        network.set(links, Link.State.SLOW, step.delay());
        Eventually.await(FaultContext.EFFECT_TIMEOUT, () -> step + " delays traffic", () -> delayed(links) > before);
        String observed = action.get();
        network.heal();
        return "%d chunks delayed by %d ms each%s"
                .formatted(delayed(links) - before, step.delay().toMillis(), observed);
    }

    private String awaitRecovery(FaultStep step, String effect) {
        context.awaitAllServe(step);
        return effect;
    }

    private static long delayed(Collection<Link> links) {
        return links.stream().mapToLong(link -> link.counts().delayed()).sum();
    }

    private static Map<Link, Link.Counts> counts(Collection<Link> links) {
        return links.stream().collect(Collectors.toMap(link -> link, Link::counts));
    }
}
