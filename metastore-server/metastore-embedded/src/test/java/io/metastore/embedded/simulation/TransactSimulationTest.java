package io.metastore.embedded.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Searches for a history that breaks a promise of {@code transact}. Options: {@code -Dseed} and {@code -Dtransact.seeds}. */
@Tag("long")
class TransactSimulationTest {

    /** The histories spend much of their time before the retries of calls. */
    private static final int THREADS = 32;

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void transactionsAreSerializableAndAppliedExactlyOnce(@TempDir Path directory) throws Exception {
        long first = Long.getLong("seed", 7);
        Map<String, Integer> outcomes = new ConcurrentHashMap<>();
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        List<Future<List<String>>> histories = LongStream.range(first, first + Integer.getInteger("transact.seeds", 64))
                .mapToObj(seed -> threads.submit(() -> {
                    try (var simulation =
                            new TransactSimulation(seed, Files.createDirectory(directory.resolve("" + seed)))) {
                        List<String> violations = simulation.run();
                        simulation.outcomes().forEach((outcome, count) -> outcomes.merge(outcome, count, Integer::sum));
                        return violations.stream()
                                .map(violation -> "seed " + seed + ": " + violation)
                                .toList();
                    }
                }))
                .toList();
        threads.shutdown();
        List<String> violations = new ArrayList<>();
        for (Future<List<String>> history : histories) {
            violations.addAll(history.get());
        }

        System.out.println("first seed " + first + ", outcomes " + outcomes);
        assertThat(violations).isEmpty();
        assertThat(outcomes.get("returned")).isGreaterThan(2 * (outcomes.get("rejected") + outcomes.get("unknown")));
    }
}
