package io.metastore.bench.scenario;

import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One row of a comparison.
 *
 * @param kind scenarios of the same kind exercise the same code, so only the first gets the full warm-up
 * @param dataset loaded once for consecutive scenarios that share it
 */
public record Scenario(
        String id,
        String kind,
        Dataset dataset,
        Timing timing,
        int inFlight,
        Load load,
        Set<Trait> traits,
        @Nullable Goal throughputGoal,
        @Nullable Goal p99Goal) {
    /** Measures one window on one server. */
    @FunctionalInterface
    public interface Load {
        LoadResult run(Loads loads, Window window);
    }

    /** Deviations from the default, which is to call the leader through our own client. */
    public enum Trait {
        JETCD,
        /** Spreads the connections over all members. */
        ALL_MEMBERS,
        /** Compacts the history of earlier scenarios first. */
        COMPACT_FIRST
    }

    public static Scenario of(String id, String kind, Dataset dataset, Timing timing, int inFlight, Load load) {
        return new Scenario(id, kind, dataset, timing, inFlight, load, Set.of(), null, null);
    }

    Scenario with(Trait... newTraits) {
        return new Scenario(id, kind, dataset, timing, inFlight, load, Set.of(newTraits), throughputGoal, p99Goal);
    }

    Scenario withGoals(@Nullable Goal throughput, @Nullable Goal p99) {
        return new Scenario(id, kind, dataset, timing, inFlight, load, traits, throughput, p99);
    }

    public ClientKind client() {
        return traits.contains(Trait.JETCD) ? ClientKind.JETCD : ClientKind.OWN;
    }
}
