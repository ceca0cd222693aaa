package io.metastore.bench.runner;

import io.metastore.bench.driver.Pause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs the same action on each server in turn. Every comparison goes through this class.
 *
 * <p>Servers that are not being measured are suspended, so that their deferred work, such as compaction and garbage
 * collection, is charged to their own windows. The order reverses every round, so that a drift in the machine's speed
 * affects all servers alike.
 */
public final class PairedRunner {
    private final List<ServerUnderTest> servers;
    private final boolean suspend;

    /** Suspends all the servers, unless {@code suspend} is false. */
    public PairedRunner(List<ServerUnderTest> servers, boolean suspend) {
        this.servers = List.copyOf(servers);
        this.suspend = suspend;
        servers.forEach(this::suspend);
    }

    /**
     * Returns the results in the order of the servers, whichever ran first.
     *
     * @param settle the pause between resuming a server and starting the action
     */
    public <T> List<T> measure(int round, Duration settle, Function<ServerUnderTest, T> action) {
        List<T> results = new ArrayList<>();
        run(round, settle, server -> results.add(action.apply(server)));
        return ordered(results, round);
    }

    public void run(int round, Duration settle, Consumer<ServerUnderTest> action) {
        for (ServerUnderTest server : ordered(servers, round)) {
            server.thaw();
            Pause.millis(settle.toMillis());
            try {
                action.accept(server);
            } catch (IllegalStateException e) {
                throw new IllegalStateException(server.name() + ": " + e.getMessage(), e);
            } finally {
                suspend(server);
            }
        }
    }

    /** Returns the items in the order of the round: reversed if its number is odd. */
    public static <T> List<T> ordered(List<T> items, int round) {
        List<T> ordered = new ArrayList<>(items);
        if (round % 2 == 1) {
            Collections.reverse(ordered);
        }
        return ordered;
    }

    private void suspend(ServerUnderTest server) {
        if (suspend) {
            server.freeze();
        }
    }
}
