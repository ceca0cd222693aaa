package io.metastore.server.grpc.wire;

import io.metastore.api.EtcdError;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory of outbound responses. A response is copied to the transport whole, however
 * slowly its client reads, so the total needs a bound. Large responses have a separate limit so
 * that they cannot starve the others. Thread-safe.
 */
public final class ResponseBudget {
    /** Smaller responses are not counted. */
    public static final long LEAST_BYTES = 16 << 10;

    static final int MAX_WAITERS = 1024;
    private static final long LARGE_BYTES = 1 << 20;
    private static final Logger LOG = LoggerFactory.getLogger(ResponseBudget.class);

    private final Pool large;
    private final Pool others;
    private final AtomicLong loggedMinute = new AtomicLong(Long.MIN_VALUE);

    /** @param maxBytes the limit for large responses; the others have a separate, equal limit */
    public ResponseBudget(long maxBytes) {
        this(maxBytes, maxBytes);
    }

    public ResponseBudget(long largeBytes, long otherBytes) {
        this.large = new Pool(largeBytes);
        this.others = new Pool(otherBytes);
    }

    private Pool poolFor(long bytes) {
        return bytes >= LARGE_BYTES ? large : others;
    }

    /**
     * Reserves memory for a response that cannot wait, ahead of any waiters. Returns false if the budget is exhausted.
     * An unused budget admits a response of any size.
     */
    public boolean take(long bytes) {
        return poolFor(bytes).take(bytes);
    }

    /**
     * Reserves memory in FIFO order. The caller owns the bytes if the future completes normally, and leaves the queue
     * by completing it exceptionally. The future fails at once if the queue is full.
     */
    public CompletableFuture<Void> reserve(long bytes) {
        Pool pool = poolFor(bytes);
        Waiter waiter = new Waiter(bytes, new CompletableFuture<>());
        if (!pool.admit(waiter)) {
            return CompletableFuture.failedFuture(refusal(bytes));
        }
        var unused = waiter.turn.exceptionally(left -> {
            pool.remove(waiter);
            pool.grant();
            return null;
        });
        return waiter.turn;
    }

    public void give(long bytes) {
        Pool pool = poolFor(bytes);
        pool.release(bytes);
        pool.grant();
    }

    public long held() {
        return large.held() + others.held();
    }

    /** The error for a response that got no memory. Clients match etcd's exact text, so the details go to the log. */
    public RuntimeException refusal(long bytes) {
        long minute = TimeUnit.NANOSECONDS.toMinutes(System.nanoTime());
        if (loggedMinute.getAndSet(minute) != minute) {
            LOG.warn(
                    "unread responses fill their memory limit; raise --memory-budget or the container limit limitBytes={}",
                    poolFor(bytes).maxBytes);
        }
        return EtcdError.TOO_MANY_REQUESTS.exception();
    }

    private record Waiter(long bytes, CompletableFuture<Void> turn) {}

    private static final class Pool {
        private final long maxBytes;
        private final Deque<Waiter> waiters = new ArrayDeque<>();
        private long held;

        Pool(long maxBytes) {
            this.maxBytes = maxBytes;
        }

        synchronized boolean take(long bytes) {
            boolean fits = held == 0 || held + bytes <= maxBytes;
            if (fits) {
                held += bytes;
            }
            return fits;
        }

        synchronized boolean admit(Waiter waiter) {
            if (waiters.isEmpty() && take(waiter.bytes)) {
                return waiter.turn.complete(null);
            }
            return waiters.size() < MAX_WAITERS && waiters.add(waiter);
        }

        synchronized void remove(Waiter waiter) {
            waiters.remove(waiter);
        }

        synchronized void release(long bytes) {
            held -= bytes;
        }

        synchronized long held() {
            return held;
        }

        /** Runs the waiters' callbacks outside the lock. */
        void grant() {
            for (Waiter next = next(); next != null; next = next()) {
                if (!next.turn.complete(null)) {
                    release(next.bytes);
                }
            }
        }

        private synchronized @Nullable Waiter next() {
            Waiter first = waiters.peek();
            return first != null && take(first.bytes) ? waiters.poll() : null;
        }
    }
}
