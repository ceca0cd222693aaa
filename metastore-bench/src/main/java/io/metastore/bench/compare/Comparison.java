package io.metastore.bench.compare;

import io.metastore.bench.cluster.Cluster;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.load.AuthTokens;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.LoadResult;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.Pause;
import io.metastore.bench.measure.CpuSample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Two servers with the same keys, or two clusters, measured in turn. A server that is not measured is stopped, so that what it
 * left for later (compaction, collection) costs its own windows and not the other's; a cluster of several members idles.
 */
final class Comparison implements AutoCloseable {
    private static final Duration FILL_LIMIT = Duration.ofMinutes(30);
    private static final Duration COMPACT_LIMIT = Duration.ofMinutes(2);

    /** A side, its servers, and what their clients show. */
    private record Party(ServerSetup side, Cluster cluster, AuthTokens tokens) {}

    private final ServerLauncher launcher;
    private final CompareOptions options;
    private final KeySpace keys;
    private final int valueBytes;
    private final List<Party> parties = new ArrayList<>();
    private final Set<String> warmKinds = new HashSet<>();

    Comparison(
            ServerLauncher launcher,
            CompareOptions options,
            List<ServerSetup> sides,
            int members,
            KeySpace keys,
            int valueBytes) {
        this.launcher = launcher;
        this.options = options;
        this.keys = keys;
        this.valueBytes = valueBytes;
        for (ServerSetup side : sides) {
            Cluster cluster = launcher.startCluster(side.program(), members);
            Loads opening = loads(cluster, Scenario.Addressed.LEADER);
            Party party = new Party(side, cluster, side.prepare(opening));
            parties.add(party);
            LoadResult filled =
                    ServerLauncher.require(opening.with(party.tokens.user()).fill(100, 16, FILL_LIMIT));
            ServerLauncher.progress(String.format(
                    Locale.ROOT, "%s filled with %d keys, %.0f/s", side.name(), keys.count(), filled.perSecond()));
            freeze(cluster);
        }
    }

    private Loads loads(Cluster cluster, Scenario.Addressed addressed) {
        boolean one = cluster.members().size() == 1;
        List<ServerProcess> members =
                one || addressed == Scenario.Addressed.ALL ? cluster.members() : List.of(launcher.leaderOf(cluster));
        return launcher.loads(cluster, members, keys, valueBytes);
    }

    private WindowRow.Names names() {
        return new WindowRow.Names(
                parties.get(0).side.name(), parties.get(1).side.name());
    }

    WindowRow measure(Scenario spec) {
        boolean first = warmKinds.add(spec.kind());
        Duration warmup = first ? options.warmup() : options.warmup().dividedBy(3);
        eachInTurn(0, spec.addressed(), (party, load) -> {
            if (spec.writes()) {
                load.with(party.tokens.root()).ensureCompacted(COMPACT_LIMIT);
            }
            return load(spec, party, load, new Loads.Plan(spec.inFlight(), Duration.ZERO, warmup));
        });
        Loads.Plan plan = new Loads.Plan(spec.inFlight(), options.lead(), options.window());
        List<Alternation> all = new ArrayList<>();
        int most = options.alternations + options.retries;
        while (all.size() < most && quiet(all).size() < options.alternations) {
            awaitQuiet();
            List<LoadResult> pair =
                    eachInTurn(all.size(), spec.addressed(), (party, load) -> load(spec, party, load, plan));
            all.add(new Alternation(pair.get(0), pair.get(1)));
        }
        List<Alternation> quiet = quiet(all);
        boolean disturbed = quiet.size() < options.alternations;
        List<Alternation> kept = disturbed
                ? all.stream()
                        .sorted(Comparator.comparingDouble(Alternation::foreignShare))
                        .limit(options.alternations)
                        .toList()
                : quiet;
        return new WindowRow(spec.id(), names(), List.of(kept), disturbed, spec.throughput(), spec.p99());
    }

    /** Waits until the machine is little used, or for as long as it may. */
    private void awaitQuiet() {
        for (int i = 0; i < options.quietWaitSeconds; i++) {
            CpuSample before = CpuSample.take(List.of());
            Pause.millis(1_000);
            if (before.until(CpuSample.take(List.of())).foreignShare() * 100 <= options.maxForeignPercent) {
                return;
            }
        }
    }

    private List<Alternation> quiet(List<Alternation> all) {
        return all.stream()
                .filter(a -> a.foreignShare() * 100 <= options.maxForeignPercent)
                .toList();
    }

    private static LoadResult load(Scenario spec, Party party, Loads loads, Loads.Plan plan) {
        return spec.load().apply(loads.with(party.tokens.user()), plan);
    }

    /**
     * What the servers say of themselves. For when all is measured: a JVM that has answered over HTTP compiles its network code
     * anew, and is no longer like the other.
     */
    List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        for (Party party : parties) {
            party.cluster.thaw();
            party.cluster.members().forEach(server -> party.side.remark(server).ifPresent(remarks::add));
        }
        return remarks;
    }

    /** Something done on each side, with only the one awake that is under load; answered in the order of the sides. */
    <T> List<T> inTurn(int round, Function<Loads, T> load) {
        return eachInTurn(
                round, Scenario.Addressed.LEADER, (party, loads) -> load.apply(loads.with(party.tokens.user())));
    }

    private <T> List<T> eachInTurn(int round, Scenario.Addressed addressed, BiFunction<Party, Loads, T> load) {
        List<T> results = new ArrayList<>();
        for (Party party : turned(parties, round)) {
            party.cluster.thaw();
            Pause.millis(options.settle().toMillis());
            results.add(load.apply(party, loads(party.cluster, addressed)));
            freeze(party.cluster);
        }
        return turned(results, round);
    }

    /** Who comes first takes turns, so that a machine that gets slower, or faster, does so for both. */
    private static <T> List<T> turned(List<T> two, int round) {
        List<T> turned = new ArrayList<>(two);
        if (round % 2 == 1) {
            Collections.reverse(turned);
        }
        return turned;
    }

    private void freeze(Cluster cluster) {
        if (!options.noFreeze) {
            cluster.freeze();
        }
    }

    @Override
    public void close() {
        parties.forEach(party -> party.cluster.members().forEach(launcher::stop));
    }
}
