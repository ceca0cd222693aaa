package io.metastore.bench.load;

import io.metastore.bench.client.Request;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Driver;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/** Loads on the Lease service. */
public record LeaseLoads(Driver driver) {
    /** Requires a grant to return a lease ID. */
    public static final ResponseCheck GRANTED = response -> response.leaseId == 0 ? "grant without a lease ID" : null;

    private static final int GRANTS_IN_FLIGHT = 64;

    /** Alternates grants and revocations. Each is an operation. */
    public LoadResult grantAndRevoke(long ttlSeconds, Window window) {
        return driver.measure("lease", window, worker -> {
            Queue<Long> held = new ArrayDeque<>();
            return (number, startNanos) ->
                    held.isEmpty() ? grantCall(ttlSeconds, held::add) : Call.of(new Request.Revoke(held.remove()));
        });
    }

    public LoadResult grant(long ttlSeconds, int leases, Duration timeout) {
        return grantAll(leases, timeout, () -> grantCall(ttlSeconds, id -> {}));
    }

    /** Grants leases, which is not measured, and renews them round-robin with one stream for each worker. */
    public LoadResult keepAlive(long ttlSeconds, int leases, Window window) {
        Queue<Long> ids = new ArrayDeque<>();
        LoadResult granted = grantAll(leases, Duration.ofMinutes(5), () -> grantCall(ttlSeconds, ids::add));
        if (granted.errors() > 0) {
            return granted;
        }
        return driver.measure("keep-alive", window, worker -> (number, startNanos) -> {
            Long id = ids.remove();
            ids.add(id);
            return Call.of(new Request.KeepAlive(id), response -> response.ttl > 0 ? null : "the lease has expired");
        });
    }

    private LoadResult grantAll(int leases, Duration timeout, Supplier<Call> grant) {
        AtomicLong started = new AtomicLong();
        return driver.runToEnd(
                "lease-grant",
                GRANTS_IN_FLIGHT,
                timeout,
                (number, startNanos) -> started.getAndIncrement() < leases ? grant.get() : null);
    }

    private static Call grantCall(long ttlSeconds, LongConsumer granted) {
        return new Call(new Request.Grant(0, ttlSeconds), GRANTED, response -> {
            granted.accept(response.leaseId);
            return null;
        });
    }
}
