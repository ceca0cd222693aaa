package io.metastore.bench.driver;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.own.AdminClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs scripts against a target and summarizes the results.
 *
 * @param client an open client that the caller owns; if null, each run opens new connections with our own client
 */
public record Driver(LoadTarget target, @Nullable EtcdClient client) {
    public Driver(LoadTarget target) {
        this(target, null);
    }

    public <T> T withClient(Function<EtcdClient, T> action) {
        if (client != null) {
            return action.apply(client);
        }
        try (EtcdClient opened = target.connect(ClientKind.OWN)) {
            return action.apply(opened);
        }
    }

    /** Measures one window. The function creates the script for each worker index. */
    public LoadResult measure(String name, Window window, IntFunction<Script> script) {
        List<Script> scripts =
                IntStream.range(0, window.inFlight()).mapToObj(script).toList();
        return withClient(open -> window.measure(plan -> new WorkerPool(target, open, plan).measure(name, scripts)));
    }

    /** Runs a script that all workers share until it has no more operations. */
    public LoadResult runToEnd(String name, int workers, Duration timeout, Script script) {
        Plan plan = Plan.untilDone(workers, timeout);
        return withClient(
                open -> new WorkerPool(target, open, plan).measure(name, Collections.nCopies(workers, script)));
    }

    /** Runs a single operation. */
    public LoadResult runOnce(String name, Duration timeout, Call call) {
        return runToEnd(name, 1, timeout, (number, startNanos) -> number == 0 ? call : null);
    }

    /**
     * Makes one call and waits for its response.
     *
     * @throws IllegalStateException if the call fails
     */
    public Response call(Request request, Duration timeout) {
        List<Response> responses = new ArrayList<>();
        String name = request instanceof Request.Raw raw
                ? raw.path()
                : CallKind.of(request).label();
        runOnce(name, timeout, Call.of(request, response -> {
                    responses.add(response);
                    return null;
                }))
                .orThrow();
        return responses.get(0);
    }

    public AdminClient admin(Duration timeout) {
        return new AdminClient(request -> call(request, timeout));
    }
}
