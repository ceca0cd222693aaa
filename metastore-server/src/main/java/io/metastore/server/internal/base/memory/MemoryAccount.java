package io.metastore.server.internal.base.memory;

import io.metastore.server.internal.base.memory.MemoryUse.Kind;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accounts for the memory that clients make a member hold. All {@linkplain MemoryUse uses} draw on one capacity.
 *
 * <p>To guarantee progress, the capacity can be exceeded in two ways. Each use always gets a small minimum, or one
 * request or response. Long-lived state, such as watches, is admitted regardless of the requests and responses in
 * flight; later ones then wait longer. Thread-safe.
 */
public final class MemoryAccount {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryAccount.class);

    /** More requests in flight would only queue in front of Raft. */
    private static final long MAX_INBOUND_BYTES = 128L << 20;

    private final long capacity;
    private final List<Share> shares;

    // The lock also guards the fields of the shares.
    private final Object lock = new Object();
    private final long[] heldByKind = new long[Kind.values().length];
    private long total;
    private volatile boolean hasWaiters;

    public MemoryAccount(long capacity) {
        this.capacity = capacity;
        this.shares = Arrays.stream(MemoryUse.values()).map(Share::new).toList();
    }

    public long capacity() {
        return capacity;
    }

    @SuppressWarnings("EnumOrdinal") // the list is built from values()
    public Share share(MemoryUse use) {
        return shares.get(use.ordinal());
    }

    /** Whether responses or events wait for memory, or have filled most of theirs. */
    public boolean isOutputCongested() {
        synchronized (lock) {
            return shares.stream()
                    .anyMatch(share -> share.use.kind == Kind.OUTBOUND
                            && (share.waiting > 0 || share.held > share.limit - share.limit / 8));
        }
    }

    private long sixteenths(int count) {
        return capacity / 16 * count;
    }

    /** Runs the waiters' callbacks outside the lock. */
    private void grant() {
        while (hasWaiters) {
            Waiter next = nextGranted();
            if (next == null) {
                return;
            }
            if (!next.turn.complete(null)) {
                next.share.charge(-next.bytes);
            }
        }
    }

    private @Nullable Waiter nextGranted() {
        synchronized (lock) {
            boolean anyLeft = false;
            for (Share share : shares) {
                Waiter next = share.grantFirst();
                if (next != null) {
                    return next;
                }
                anyLeft |= share.waiting > 0;
            }
            hasWaiters = anyLeft;
            return null;
        }
    }

    private record Waiter(Share share, Object client, long bytes, CompletableFuture<Void> turn) {}

    /** The part of the account that one use holds. */
    @SuppressWarnings("EnumOrdinal") // indexes an array sized by values()
    public final class Share {
        private final MemoryUse use;
        private final long limit;

        /** A queue per client. A client moves to the end when it is served. */
        private final Map<Object, Set<Waiter>> queues = new LinkedHashMap<>();

        private final AtomicLong refusals = new AtomicLong();
        private final AtomicLong loggedMinute = new AtomicLong(Long.MIN_VALUE);
        private long held;
        private int waiting;

        private Share(MemoryUse use) {
            this.use = use;
            this.limit = Math.min(sixteenths(use.sixteenths), use.kind == Kind.INBOUND ? MAX_INBOUND_BYTES : capacity);
        }

        /** Reserves memory ahead of any waiters, or returns false. */
        public boolean tryAcquire(long bytes) {
            synchronized (lock) {
                boolean fits = fits(bytes);
                if (fits) {
                    charge(bytes);
                }
                return fits;
            }
        }

        private boolean fits(long bytes) {
            long ofKind = heldByKind[use.kind.ordinal()];
            long floor = limit / 16;
            boolean belowCeilings = held + bytes <= limit && ofKind + bytes <= sixteenths(use.kind.sixteenths);
            if (held + bytes <= floor || (belowCeilings && total + bytes <= capacity)) {
                return true;
            }
            return switch (use.kind) {
                case RESIDENT, WAITING, RENEWING -> belowCeilings;
                case INBOUND -> held <= floor;
                // The largest response needs nearly all direct buffers that clients may use.
                case OUTBOUND ->
                    held == 0
                            && (use != MemoryUse.LARGE_RESPONSES
                                    || ofKind <= floor
                                    || ofKind + bytes <= sixteenths(12));
            };
        }

        /**
         * Reserves memory when it is free. Clients take turns, and each is served in FIFO order. The caller owns the
         * bytes if the future completes normally, and leaves the queue by completing it exceptionally.
         */
        public CompletableFuture<Void> acquire(Object client, long bytes) {
            Waiter waiter;
            synchronized (lock) {
                if (waiting == 0 && tryAcquire(bytes)) {
                    return CompletableFuture.completedFuture(null);
                }
                waiter = new Waiter(this, client, bytes, new CompletableFuture<>());
                queues.computeIfAbsent(client, first -> new LinkedHashSet<>()).add(waiter);
                waiting++;
                hasWaiters = true;
            }
            var _ = waiter.turn.exceptionally(left -> {
                dequeue(waiter);
                grant();
                return null;
            });
            return waiter.turn;
        }

        private void dequeue(Waiter waiter) {
            synchronized (lock) {
                Set<Waiter> queue = queues.get(waiter.client);
                if (queue != null && queue.remove(waiter)) {
                    waiting--;
                    if (queue.isEmpty()) {
                        queues.remove(waiter.client);
                    }
                }
            }
        }

        private @Nullable Waiter grantFirst() {
            if (waiting == 0) {
                return null;
            }
            Waiter first = queues.values().iterator().next().iterator().next();
            if (!tryAcquire(first.bytes)) {
                return null;
            }
            dequeue(first);
            Set<Waiter> rest = queues.remove(first.client);
            if (rest != null) {
                queues.put(first.client, rest);
            }
            return first;
        }

        /** Records memory that is already in use, whether or not it fits. */
        public void charge(long bytes) {
            synchronized (lock) {
                held += bytes;
                heldByKind[use.kind.ordinal()] += bytes;
                total += bytes;
            }
        }

        /** May run the callbacks of waiters, which must not block. */
        public void release(long bytes) {
            charge(-bytes);
            grant();
        }

        /** Records the current size of state that is measured instead of reserved. */
        public void set(long bytes) {
            synchronized (lock) {
                charge(bytes - held);
            }
            grant();
        }

        /** Counts a rejected client. Clients match etcd's error texts, so the details go to the log. */
        public void refused() {
            refusals.incrementAndGet();
            long minute = TimeUnit.NANOSECONDS.toMinutes(System.nanoTime());
            if (loggedMinute.getAndSet(minute) != minute) {
                LOG.warn(
                        "client memory is exhausted; raise --memory-budget or the container limit use={} usedBytes={} limitBytes={}",
                        name(),
                        held(),
                        limit);
            }
        }

        public String name() {
            return use.name().toLowerCase(Locale.ROOT);
        }

        public long limit() {
            return limit;
        }

        public long refusals() {
            return refusals.get();
        }

        public long held() {
            synchronized (lock) {
                return held;
            }
        }

        public int waiting() {
            synchronized (lock) {
                return waiting;
            }
        }
    }
}
