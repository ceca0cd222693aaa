package io.metastore.server.internal.services.grpc.wire;

import io.grpc.Status;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for the objects of a {@linkplain Request#unparsed transaction} before they are built. It has its own share,
 * because the transaction waits while it holds the memory for its bytes. Thread-safe.
 */
public final class RequestMemory {
    /** A transaction above this fraction of the limit also needs a turn in the cluster. */
    private static final int TURN_DIVISOR = 8;

    private static final CompletableFuture<Runnable> NO_TURN = CompletableFuture.completedFuture(() -> {});

    private final Supplier<CompletableFuture<Runnable>> turns;
    private final MemoryAccount.Share share;
    private final RequestSizeLimit sizeLimit;
    private final LongSupplier maxObjectBytes;

    /**
     * @param maxObjectBytes the limit for one request
     * @param turns waits until no other member has a very large transaction in flight, and returns the action that ends the turn
     */
    public RequestMemory(
            MemoryAccount account,
            RequestSizeLimit sizeLimit,
            LongSupplier maxObjectBytes,
            Supplier<CompletableFuture<Runnable>> turns) {
        this.turns = turns;
        this.share = account.share(MemoryUse.OPERATIONS);
        this.sizeLimit = sizeLimit;
        this.maxObjectBytes = maxObjectBytes;
    }

    /** Returns the status that rejects a request however long it waits, or null. */
    public @Nullable Status refusal(Request.Unparsed<?> request) {
        Status tooLarge = sizeLimit.check(request.bytes());
        long limit = maxObjectBytes.getAsLong();
        if (tooLarge != null || request.objectBytes() <= limit) {
            return tooLarge;
        }
        return Status.RESOURCE_EXHAUSTED.withDescription(String.format(
                Locale.ROOT,
                "metastore: transaction has too many operations for the smallest member's memory (%d vs. %d bytes);"
                        + " split it, or raise --memory-budget",
                request.objectBytes(),
                limit));
    }

    /** Queues the request. Clients take turns. */
    public Charge reserve(Object client, Request.Unparsed<?> request) {
        long bytes = request.objectBytes();
        CompletableFuture<Void> granted = share.acquire(client, bytes);
        boolean needsTurn = bytes > maxObjectBytes.getAsLong() / TURN_DIVISOR;
        return new Charge(granted, granted.thenCompose(reserved -> needsTurn ? turns.get() : NO_TURN), bytes);
    }

    /** Records a request that cannot wait, whether or not it fits. */
    public Charge charge(Request.Unparsed<?> request) {
        share.charge(request.objectBytes());
        return new Charge(CompletableFuture.completedFuture(null), NO_TURN, request.objectBytes());
    }

    /** The memory of one request, or its place in the queue. It starts with one holder, and ends when the last has released it. */
    public final class Charge {
        private final CompletableFuture<Void> granted;
        private final CompletableFuture<Runnable> turn;
        private final long bytes;
        private final AtomicInteger holders = new AtomicInteger(1);

        private Charge(CompletableFuture<Void> granted, CompletableFuture<Runnable> turn, long bytes) {
            this.turn = turn;
            this.granted = granted;
            this.bytes = bytes;
        }

        /** Completes when the request may be parsed, or fails with the error for its client. */
        public CompletableFuture<?> ready() {
            return turn;
        }

        /** Adds a holder, or returns false if the charge has ended. */
        public boolean retain() {
            return holders.updateAndGet(count -> count == 0 ? 0 : count + 1) > 0;
        }

        public void release() {
            if (holders.decrementAndGet() == 0 && !granted.cancel(false)) {
                var _ = turn.thenAccept(Runnable::run);
                share.release(bytes);
            }
        }
    }
}
