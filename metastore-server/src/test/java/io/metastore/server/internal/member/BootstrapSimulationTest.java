package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Drives the rules of {@link SimulatedPods} through seeded sequences of operator actions. {@code -Dbootstrap.sequences} sets their
 * number, and {@code -Dseed=N -Dbootstrap.sequences=1} repeats one.
 */
@Timeout(1200)
@Tag("long")
class BootstrapSimulationTest {
    private static final long SEED = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);
    private static final int SEQUENCES = Integer.getInteger("bootstrap.sequences", 3_000);

    @Test
    void rulesHoldAndTheClusterHeals() {
        assertAllHold(SEQUENCES, seed -> new SimulatedOperator(seed, PlantedFault.NONE).run());
    }

    @Test
    void clusterReturnsAfterEveryProcedure() {
        assertAllHold(SEQUENCES / 10 + 1, seed -> new SimulatedProcedures(seed, PlantedFault.NONE).run());
    }

    @Test
    void removedMemberStopsWhileAForcedPeerAlsoReportsItsRemoval() {
        assertHolds(
                112_130,
                "12 s pod-2.default: is cut off",
                "12 s pod-2.default: gets the force flag",
                "40 s network: joins both sides",
                "100 s pod-4.default: is removed and scaled away",
                "104 s pod-4.default: Exit[kind=REMOVED");
    }

    @Test
    void memberThatMissedAJoinStaysOutAfterTheNewMemberIsForced() {
        assertHolds(
                3_829_073_243L,
                "4 s pod-1.default: stops",
                "4 s operator: kubectl scales to 4",
                "12 s pod-3.default: is forced",
                "20 s pod-1.default: Run",
                "20 s pod-1.default: Exit[kind=TIMELINE_MISMATCH");
    }

    @Test
    void memberThatAForcedPeerReportsAsRemovedStaysOut() {
        assertHolds(
                1_326_139_593L,
                "12 s pod-2.default: stops",
                "16 s pod-1.default: is forced",
                "24 s pod-2.default: Run",
                "24 s pod-2.default: Exit[kind=TIMELINE_MISMATCH");
    }

    @Test
    void newMemberStaysOutWhileAForcedPeerServesAndItsOwnClusterDoesNot() {
        assertHolds(
                2_031_024_781L,
                "36 s pod-2.default: is forced",
                "48 s pod-1.default: is forced",
                "52 s pod-0.default: loses its volume",
                "56 s pod-0.default: Start",
                "60 s pod-0.default: Exit[kind=TIMELINE_MISMATCH");
    }

    @Test
    void memberWhoseKnownPeersHaveAllLostTheirDataReturnsWithACopyOfTheKey() {
        assertHolds(
                3_100_196_327L,
                "0 s pod-0.other: gets the address of pod-0.default, and DNS is stale",
                "8 s operator: kubectl scales to 5",
                "44 s pod-1.default: loses its volume",
                "52 s pod-2.default: loses its volume",
                "152 s operator: copies the cluster key to pod-0.default");
    }

    /** The seeds are fixed, so that no {@code -Dseed} can miss a fault. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsEachPlantedFault(PlantedFault fault) {
        LongFunction<Optional<String>> sequence = seed -> fault.needsProcedures()
                ? new SimulatedProcedures(seed, fault).run()
                : new SimulatedOperator(seed, fault).run();
        assertThat(violations(0, 10_000, sequence).anyMatch(found -> found.startsWith(fault.violation)))
                .as("some sequence reports: %s", fault.violation)
                .isTrue();
    }

    /** Reports every seed that fails, and the steps of the first. */
    private static void assertAllHold(int count, LongFunction<Optional<String>> sequence) {
        System.out.println(count + " seeds from " + SEED);
        List<String> found = violations(SEED, count, sequence).toList();
        assertThat(found.stream().flatMap(violation -> violation.lines().limit(1)))
                .as(() -> found.isEmpty() ? "" : found.getFirst())
                .isEmpty();
    }

    /** A change to the simulation can give the seed other steps. The test then needs a new seed that has these. */
    private static void assertHolds(long seed, String... steps) {
        SimulatedOperator operator = new SimulatedOperator(seed, PlantedFault.NONE);
        assertThat(operator.run()).isEmpty();
        assertThat(operator.trace()).containsSubsequence(steps);
    }

    private static Stream<String> violations(long first, int count, LongFunction<Optional<String>> sequence) {
        return LongStream.range(first, first + count)
                .parallel()
                .mapToObj(sequence)
                .flatMap(Optional::stream);
    }
}
