package io.metastore.bench.runner;

import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.measure.Samples;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs the same action on each server in turn. The order reverses every round, so that a drift in the machine's speed
 * affects all servers alike.
 *
 * @param name a server's name in the samples
 * @param turn runs an action while the server has the machine to itself
 */
public record Rounds<S>(List<S> servers, Function<S, String> name, BiConsumer<S, Runnable> turn) {
    /** For actions that start and stop their own servers. */
    public static Rounds<ServerProgram> ofPrograms(List<ServerProgram> programs) {
        return new Rounds<>(programs, ServerProgram::name, (program, action) -> action.run());
    }

    /**
     * For servers that outlive the rounds. Suspends a server outside its turns, so that its deferred work, such as
     * compaction and garbage collection, is charged to its own windows.
     *
     * @param settle the pause between resuming a server and starting the action
     */
    public static Rounds<ServerUnderTest> ofRunning(List<ServerUnderTest> servers, Duration settle) {
        servers.forEach(ServerUnderTest::freeze);
        return new Rounds<>(servers, ServerUnderTest::name, (server, action) -> {
            server.thaw();
            Pause.millis(settle.toMillis());
            try {
                action.run();
            } catch (IllegalStateException e) {
                throw new IllegalStateException(server.name() + ": " + e.getMessage(), e);
            } finally {
                server.freeze();
            }
        });
    }

    public Samples measure(int count, BiConsumer<S, Sample> action) {
        Samples samples = new Samples();
        measure(samples, count, action);
        return samples;
    }

    /** Adds rounds to the samples, and continues their order. A sample that the action leaves empty is dropped. */
    public void measure(Samples samples, int count, BiConsumer<S, Sample> action) {
        int first = samples.rounds();
        for (int i = 0; i < count; i++) {
            int round = first + i;
            run(round, server -> {
                Sample sample = new Sample(round);
                action.accept(server, sample);
                if (!sample.figures().isEmpty()) {
                    samples.add(name.apply(server), sample.figures());
                }
            });
        }
    }

    /** Runs an action in the order of the round, and records nothing. */
    public void run(int round, Consumer<S> action) {
        for (int i = 0; i < servers.size(); i++) {
            S server = servers.get(round % 2 == 0 ? i : servers.size() - 1 - i);
            turn.accept(server, () -> action.accept(server));
        }
    }
}
