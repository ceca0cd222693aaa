package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.mvcc.Chunks;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.RandomCommands.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Three replicas apply the same log with different batching, crashes and replay, snapshot installs, settings, and with
 * or without physical compaction. At each index their state, responses and events must match the naive model's.
 *
 * <p>Run other seeds with {@code -Dmetastore.simulator.firstSeed=S}, and more with {@code -Dmetastore.simulator.seeds=N}.
 */
@Tag("long")
class SimulatorTest {
    private static final long FIRST_SEED = Long.getLong("metastore.simulator.firstSeed", 1);
    private static final int REPLICAS = 3;
    /** Disables the cache, stores values only in the history, and compacts three records at a time. */
    private static final MvccConfig MINIMAL_MEMORY = new MvccConfig(
            0, 0, MvccConfig.DEFAULT.maxReadBytes(), 3, Duration.ZERO, MvccConfig.DEFAULT.hashedRecords(), 0);

    @TempDir
    private Path directory;

    static LongStream seeds() {
        System.out.println("seeds from " + FIRST_SEED);
        return LongStream.range(FIRST_SEED, FIRST_SEED + Long.getLong("metastore.simulator.seeds", 100));
    }

    static LongStream rocksDbSeeds() {
        return LongStream.range(FIRST_SEED + 1000, FIRST_SEED + 1003);
    }

    static LongStream longLogSeeds() {
        System.out.println("seeds from " + FIRST_SEED);
        return LongStream.of(FIRST_SEED + 2000);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Timeout(60)
    void replicasAgreeDespiteCrashesAndSnapshots(long seed) throws IOException {
        new Simulation(seed, 250, MemoryEngine::new).run();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("rocksDbSeeds")
    @Timeout(60)
    void replicasAgreeOnRocksDb(long seed) throws IOException {
        new Simulation(seed, 200, this::rocks).run();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("longLogSeeds")
    @Tag("slow")
    @Timeout(600)
    void replicasAgreeOverALongLog(long seed) throws IOException {
        new Simulation(seed, 50_000, MemoryEngine::new).run();
    }

    private KvEngine rocks() {
        try {
            return RocksEngine.open(
                    Files.createTempDirectory(directory, "rocks").resolve("state"),
                    EngineConfig.ofNativeBytes(16 << 20));
        } catch (IOException failure) {
            throw new AssertionError(failure);
        }
    }

    private final class Simulation {
        private final Random random;
        private final List<Entry> log;
        private final List<Replica> replicas = new ArrayList<>();
        private final List<List<Object>> expectedResponses = new ArrayList<>();
        private final List<StateDigest> expectedStates = new ArrayList<>();
        private final ModelState model = new ModelState();

        Simulation(long seed, int entries, Supplier<KvEngine> engines) throws IOException {
            random = new Random(seed);
            log = new RandomCommands(seed).entries(entries);
            for (int i = 0; i < REPLICAS; i++) {
                MvccConfig config = i == 1 ? MINIMAL_MEMORY : MvccConfig.DEFAULT;
                replicas.add(new Replica(engines, config, Files.createTempDirectory(directory, "r"), i > 0));
            }
        }

        void run() {
            for (Entry entry : log) {
                List<Object> responses = new ArrayList<>();
                entry.commands().forEach(command -> responses.add(model.apply(command, entry.term())));
                expectedResponses.add(responses);
                expectedStates.add(StateDigest.of(model));
            }
            try {
                while (replicas.stream().anyMatch(replica -> replica.appliedIndex() < log.size())) {
                    step(replicas.get(random.nextInt(REPLICAS)));
                }
                checkEnd();
            } finally {
                replicas.forEach(Replica::close);
            }
        }

        private void step(Replica replica) {
            Chunks.limit(replica.state().store(), random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(2000));
            int applied = (int) replica.appliedIndex();
            switch (random.nextInt(40)) {
                case 0 -> replica.crash();
                case 1, 2 -> replica.flush();
                case 3 -> install(replica);
                case 4 -> replica.state().defragment();
                case 5, 6, 7 -> replica.crashWhileApplying(log.subList(applied, Math.min(log.size(), applied + 20)));
                default -> applySome(replica);
            }
            check(replica);
        }

        /** Applies a random batch, which may repeat entries that are already applied. */
        private void applySome(Replica replica) {
            int applied = (int) replica.appliedIndex();
            int from = Math.max(0, applied - (random.nextInt(10) == 0 ? random.nextInt(10) : 0));
            int to = Math.min(log.size(), applied + 1 + random.nextInt(20));
            replica.apply(log.subList(Math.min(from, to), to));
        }

        private void install(Replica behind) {
            Replica ahead = replicas.get(random.nextInt(REPLICAS));
            if (ahead.appliedIndex() > behind.appliedIndex()) {
                behind.load(ahead.save());
                assertThat(behind.appliedIndex()).isEqualTo(ahead.appliedIndex());
            }
        }

        private void check(Replica replica) {
            int index = (int) replica.appliedIndex();
            if (index > 0) {
                assertThat(StateDigest.of(replica.state()))
                        .as("state at %d", index)
                        .isEqualTo(expectedStates.get(index - 1));
                for (Replica other : replicas) {
                    if (other != replica && other.appliedIndex() == index) {
                        assertThat(StateDigest.hashesOf(replica.state()))
                                .isEqualTo(StateDigest.hashesOf(other.state()));
                    }
                }
            }
        }

        private void checkEnd() {
            for (Replica replica : replicas) {
                assertThat(StateDigest.hashesOf(replica.state()))
                        .isEqualTo(StateDigest.hashesOf(replicas.get(0).state()));
                for (Entry entry : log) {
                    List<Object> responses = replica.responsesAt(entry.index());
                    if (responses != null) {
                        assertThat(responses)
                                .as("responses to %s", entry)
                                .isEqualTo(expectedResponses.get((int) entry.index() - 1));
                    }
                }
                for (long revision = 2; revision <= model.revision; revision++) {
                    List<String> events = replica.eventsOf(revision);
                    if (events != null) {
                        assertThat(events).isEqualTo(model.events.get(revision));
                    }
                }
            }
        }
    }
}
