package io.metastore.bench.scenario;

import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.driver.Call;
import io.metastore.bench.load.LeaseLoads;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Takes one lock with a new session each time: grant, lock, a get of the lock key as the critical section, and revoke.
 * Overlapping critical sections are an error.
 */
final class LockSessions {
    private static final long TTL_SECONDS = 60;

    private final byte[] name;
    private long holder;

    LockSessions(String name) {
        this.name = name.getBytes(StandardCharsets.UTF_8);
    }

    Call next() {
        return new Call(new Request.Grant(0, TTL_SECONDS), LeaseLoads.GRANTED, granted -> lock(granted.leaseId));
    }

    private Call lock(long lease) {
        return new Call(new Request.Lock(name, lease), ResponseCheck.ANY, locked -> {
            holder = lease;
            return Call.of(Request.get(locked.payload), response -> problem(lease, response))
                    .then(Call.of(new Request.Revoke(lease)));
        });
    }

    private @Nullable String problem(long lease, Response lockKey) {
        if (holder != lease) {
            return "two sessions hold the lock";
        }
        return lockKey.keyValues == 1 ? null : "the lock key does not exist";
    }
}
