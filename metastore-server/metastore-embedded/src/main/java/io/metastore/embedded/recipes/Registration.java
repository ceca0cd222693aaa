package io.metastore.embedded.recipes;

import com.google.common.collect.Comparators;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.TxnResult;
import io.metastore.embedded.internal.work.Runs;
import io.metastore.embedded.internal.work.WorkGroup.Role;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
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
    private final Runs runs;

    private final Duration ttl;
    private volatile @Nullable Lease lease;
    private volatile boolean written;
    /** Completes when the key must be written again; with true if it still exists. */
    private volatile CompletableFuture<Boolean> outdated = new CompletableFuture<>();
    /** The key's last known revision, or 0 if it is absent. Confined to the recipe's thread. */
    private long modRevision;

    private volatile boolean stopped;
    private volatile boolean released;

    // Guarded by this.
    private byte[] value;
    private byte @Nullable [] lastStored;
    private final PendingUpdates updates = new PendingUpdates(callbacks);

    private Registration(MetaStoreClient client, String key, byte[] value, Duration ttl) {
        super(client, requireName(key));
        if (ttl.isNegative() || ttl.isZero()) {
            throw new IllegalArgumentException("the time to live must be positive: " + ttl);
        }
        // A request that is stuck on a failed leader must not delay the recovery by more than the time to live.
        this.client = client.withTimeout(Comparators.min(MAX_TIMEOUT, Comparators.max(MIN_TIMEOUT, ttl.dividedBy(2))))
                .async();
        this.key = key;
        this.value = value;
        this.ttl = ttl;
        this.runs = joinGroup(Role.ANNOUNCEMENT);
    }

    /** Registers in the background; see {@link #whenReady}. The key outlives a crashed process by {@code ttl}, and by an
     * election more if the Raft leader has failed with it.
     */
    public static Registration start(MetaStoreClient client, String key, String value, Duration ttl) {
        return start(client, key, value.getBytes(StandardCharsets.UTF_8), ttl);
    }

    /** Registers a binary value. */
    public static Registration start(MetaStoreClient client, String key, byte[] value, Duration ttl) {
        Registration registration = new Registration(client, key, value.clone(), ttl);
        registration.launch();
        return registration;
    }

    /**
     * Replaces the value, also for the writes after a lost lease. The key keeps its lease. Does not block.
     *
     * @return completes when this value or a later one is stored, and fails if it is invalid, or the registration is closed or its application stops first
     */
    public CompletableFuture<Void> update(String value) {
        return update(value.getBytes(StandardCharsets.UTF_8));
    }

    /** Like {@link #update(String)}, for a binary value. */
    public CompletableFuture<Void> update(byte[] value) {
        CompletableFuture<Void> stored;
        synchronized (this) {
            this.value = value.clone();
            stored = updates.add();
        }
        outdated.complete(true);
        if (released || (stopped && runs.isPaused())) {
            rejectUpdate();
        }
        return stored;
    }

    private synchronized void confirm(byte[] stored) {
        lastStored = stored;
        updates.onWriteStored();
    }

    /** Fails an update that the cluster will never accept, and returns to the stored value. False if there is none. */
    private synchronized boolean withdraw(byte[] refused, RejectedException refusal) {
        if (lastStored == null || Arrays.equals(refused, lastStored)) {
            return false;
        }
        if (Arrays.equals(refused, value)) {
            value = lastStored;
            updates.failAll(refusal);
        }
        return true;
    }

    private synchronized void rejectUpdate() {
        updates.failAll(new RejectedException(Reason.CLOSED, "the registration is closed"));
    }

    /** Returns whether the key was written and is not known to be lost. Sends no request. */
    public boolean isRegistered() {
        return lease().isPresent();
    }

    /** Returns the key's lease while it is registered, for other keys that must vanish with it. Do not close the lease. */
    public Optional<Lease> lease() {
        return Optional.ofNullable(lease).filter(current -> written && current.isAlive());
    }

    @Override
    void runOnce() {
        announce(runs, this::register, this::deregister);
    }

    private void register() {
        stopped = false;
        CompletableFuture<Boolean> signal = new CompletableFuture<>();
        outdated = signal;
        Lease current = liveLease();
        byte[] wanted;
        synchronized (this) {
            wanted = value;
            updates.onWriteStarted();
        }
        try {
            long revision;
            try {
                revision = write(wanted, current);
            } catch (RejectedException refusal) {
                if (refusal.reason() == Reason.PERMISSION_DENIED) {
                    revision = await(client.put(key, wanted, current)); // the condition needs read permission
                } else if (refusal.reason() == Reason.INVALID_REQUEST && withdraw(wanted, refusal)) {
                    signal.complete(written);
                    return;
                } else {
                    throw refusal;
                }
            }
            written = true;
            markReady();
            confirm(wanted);
            awaitSignal(
                    client.watch(key, revision + 1, event -> {
                        if (event.isDelete()) {
                            signal.complete(false);
                        }
                    }),
                    signal);
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.LEASE_NOT_FOUND) {
                throw rejected;
            }
            current.close();
        } finally {
            if (!signal.getNow(false)) {
                written = false;
            }
        }
    }

    /**
     * Returns the revision of the write. The condition keeps a write whose outcome was unknown from
     * replacing a later value.
     */
    private long write(byte[] wanted, Lease current) {
        while (true) {
            Condition unchanged = modRevision == 0 ? Condition.absent(key) : Condition.modifiedAt(key, modRevision);
            TxnResult result = await(client.commit(Txn.when(unchanged)
                    .then(Op.put(key, wanted, current), Op.get(key))
                    .otherwise(Op.get(key))));
            modRevision = result.get(key).map(KeyValue::modRevision).orElse(0L);
            if (result.succeeded()) {
                return modRevision;
            }
        }
    }

    /** A lost lease is left to expire. It may still hold the key, which then moves to the new lease without a gap. */
    private Lease liveLease() {
        Lease current = lease;
        if (current == null || !current.isAlive()) {
            written = false;
            current = await(client.grantLease(ttl)).keepAlive();
            lease = current;
            current.whenLost().thenRun(() -> outdated.complete(false));
        }
        return current;
    }

    @Override
    void release() {
        released = true;
        deregister();
    }

    private void deregister() {
        stopped = true;
        rejectUpdate();
        Lease current = lease;
        if (current != null) {
            current.close();
        }
    }
}
