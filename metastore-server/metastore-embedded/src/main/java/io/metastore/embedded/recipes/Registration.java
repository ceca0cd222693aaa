package io.metastore.embedded.recipes;

import com.google.common.collect.Comparators;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a key in the store while this process lives. It writes the key again after its lease is lost or the key is deleted, but
 * not when another client overwrites it. Closing it deletes the key.
 */
public final class Registration extends Recipe {
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(30);

    private final AsyncMetaStoreClient client;
    private final String key;
    private final byte[] value;
    private final Duration ttl;
    private volatile @Nullable Lease lease;
    private volatile boolean written;
    private volatile CompletableFuture<Void> lost = new CompletableFuture<>();

    private Registration(MetaStoreClient client, String key, byte[] value, Duration ttl) {
        super(requireName(key));
        if (ttl.isNegative() || ttl.isZero()) {
            throw new IllegalArgumentException("the time to live must be positive: " + ttl);
        }
        // A request that is stuck on a failed leader must not delay the recovery by more than the time to live.
        this.client = client.withTimeout(Comparators.min(MAX_TIMEOUT, Comparators.max(MIN_TIMEOUT, ttl.dividedBy(2))))
                .async();
        this.key = key;
        this.value = value;
        this.ttl = ttl;
    }

    /** Registers in the background; see {@link #whenReady}. The key outlives a crashed process by at most {@code ttl}. */
    public static Registration start(MetaStoreClient client, String key, String value, Duration ttl) {
        return start(client, key, value.getBytes(StandardCharsets.UTF_8), ttl);
    }

    /** Registers a binary value. */
    public static Registration start(MetaStoreClient client, String key, byte[] value, Duration ttl) {
        Registration registration = new Registration(client, key, value.clone(), ttl);
        registration.launch();
        return registration;
    }

    /** Returns whether the key was written and is not known to be lost. Sends no request. */
    public boolean isRegistered() {
        Lease current = lease;
        return written && current != null && current.isAlive();
    }

    @Override
    void runOnce() {
        CompletableFuture<Void> signal = new CompletableFuture<>();
        lost = signal;
        Lease current = liveLease();
        try {
            long revision = await(client.put(key, value, current));
            written = true;
            markReady();
            awaitSignal(
                    client.watch(key, revision + 1, event -> {
                        if (event.isDelete()) {
                            signal.complete(null);
                        }
                    }),
                    signal);
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.LEASE_NOT_FOUND) {
                throw rejected;
            }
            current.close();
        } finally {
            written = false;
        }
    }

    /** A lost lease is left to expire. It may still hold the key, which then moves to the new lease without a gap. */
    private Lease liveLease() {
        Lease current = lease;
        if (current == null || !current.isAlive()) {
            current = await(client.grantLease(ttl)).keepAlive();
            lease = current;
            current.whenLost().thenRun(() -> lost.complete(null));
        }
        return current;
    }

    @Override
    void release() {
        Lease current = lease;
        if (current != null) {
            current.close();
        }
    }
}
