package io.metastore.embedded.internal.transactions;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.leases.GrantedLease;
import io.metastore.embedded.internal.leases.Leases;
import io.metastore.embedded.internal.watches.WatchGroups;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The {@link CommitMarker}s of one login: one for each concurrent commit. They share a lease, which is revoked when no
 * transaction has run for a few seconds or the client is closed, and expires after a crash. Thread-safe.
 *
 * <p>They are stored behind {@link Keys#RESERVED}, at the end of the key space or else of the prefix that the user may write.
 */
public final class CommitMarkers {
    private static final Duration TTL = Duration.ofSeconds(60);
    private static final Duration IDLE_TIME = Duration.ofSeconds(5);

    private final WatchGroups watches;
    private final Leases leases;
    private final AtomicLong created = new AtomicLong();
    private volatile ByteString place = ByteString.EMPTY;

    // Guarded by this, like the mutable fields of each pool.
    private @Nullable Pool current;

    /** The markers of one lease. */
    private static final class Pool {
        final CompletableFuture<GrantedLease> lease;
        final Deque<CommitMarker> idle = new ArrayDeque<>();
        int users;
        boolean usedRecently;

        Pool(CompletableFuture<GrantedLease> lease) {
            this.lease = lease;
        }

        boolean isLost() {
            return lease.isCompletedExceptionally()
                    || (lease.isDone() && !lease.join().isAlive());
        }
    }

    public CommitMarkers(WatchGroups watches, Leases leases) {
        this.watches = watches;
        this.leases = leases;
    }

    /**
     * See {@link CommitMarker#commit}.
     *
     * @param written any key that the transaction writes
     */
    boolean commit(Rpc rpc, ByteString written, TxnRequest.Builder txn) {
        if (Thread.currentThread().isInterrupted()) {
            throw new RejectedException(Reason.INTERRUPTED, "interrupted before the commit");
        }
        Pool pool = enter(rpc);
        CommitMarker marker = null;
        boolean permitted = true;
        try {
            marker = take(rpc, pool, written);
            return marker.commit(rpc, watches, txn);
        } catch (RejectedException rejected) {
            permitted = rejected.reason() != Reason.PERMISSION_DENIED; // the user's roles may have changed
            throw rejected;
        } finally {
            leave(pool, permitted && marker != null && marker.isUsable() ? marker : null);
        }
    }

    private synchronized Pool enter(Rpc rpc) {
        if (current == null || current.isLost()) {
            current = new Pool(grant(rpc));
            retireWhenIdle(rpc.runtime(), current);
        }
        current.users++;
        current.usedRecently = true;
        return current;
    }

    private CompletableFuture<GrantedLease> grant(Rpc rpc) {
        return leases.grant(rpc.repeatable(), TTL).thenApply(lease -> {
            var unused = lease.lifetime().whenComplete((lost, closed) -> lease.release());
            lease.keepAlive();
            return lease;
        });
    }

    private void retireWhenIdle(ClientRuntime runtime, Pool pool) {
        runtime.schedule(IDLE_TIME, () -> {
            synchronized (this) {
                if (pool.equals(current) && (pool.usedRecently || pool.users > 0)) {
                    pool.usedRecently = false;
                    retireWhenIdle(runtime, pool);
                    return;
                }
                pool.users++;
            }
            leave(pool, null);
        });
    }

    /** Without a usable marker, the pool is retired, because whatever broke one has probably broken all. */
    private void leave(Pool pool, @Nullable CommitMarker usable) {
        synchronized (this) {
            if (usable != null) {
                pool.idle.push(usable);
            } else if (pool.equals(current)) {
                current = null;
            }
            if (--pool.users > 0 || pool.equals(current)) {
                return;
            }
        }
        var unused = pool.lease.thenAccept(GrantedLease::release);
    }

    private CommitMarker take(Rpc rpc, Pool pool, ByteString written) {
        synchronized (this) {
            if (!pool.idle.isEmpty()) {
                return pool.idle.pop();
            }
        }
        try {
            return create(rpc, Futures.await(pool.lease.copy().thenApply(GrantedLease::id)), written);
        } catch (MetaStoreException failure) {
            throw failure.reason() == Reason.LEASE_NOT_FOUND
                    ? new RejectedException(Reason.UNAVAILABLE, "the lease of the transaction's marker is gone")
                    : Errors.withoutEffect(failure);
        }
    }

    private CommitMarker create(Rpc rpc, long leaseId, ByteString written) {
        ByteString suffix = Keys.RESERVED
                .concat(ByteString.copyFromUtf8(Long.toHexString(leaseId) + "/" + created.incrementAndGet()))
                .concat(Keys.MARKER_END);
        try {
            return CommitMarker.create(rpc, place.concat(suffix), leaseId);
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.PERMISSION_DENIED) {
                throw rejected;
            }
        }
        ByteString found = shortestPermittedPrefix(rpc, written, suffix);
        place = found;
        return CommitMarker.create(rpc, found.concat(suffix), leaseId);
    }

    /** Searches by trial, because a user with a client certificate cannot look up its roles. */
    private static ByteString shortestPermittedPrefix(Rpc rpc, ByteString key, ByteString suffix) {
        if (!CommitMarker.isPermitted(rpc, key.concat(suffix))) {
            throw new RejectedException(
                    Reason.PERMISSION_DENIED,
                    "etcdserver: permission denied; a transaction needs the permission to read and write a prefix of "
                            + key.toStringUtf8());
        }
        int low = 0;
        int high = key.size();
        while (low < high) {
            int middle = (low + high) / 2;
            if (CommitMarker.isPermitted(rpc, key.substring(0, middle).concat(suffix))) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return key.substring(0, high);
    }
}
