package io.metastore.server.internal.services.grpc.wire;

import io.grpc.Metadata;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Reserves memory for outbound messages. A message is copied to the transport whole, however slowly its client reads.
 * Large ones queue separately, so that they do not delay the others. Thread-safe.
 */
public final class ResponseBudget {
    /** Smaller messages need no reservation: the fixed amount of memory reserved for each open call covers them. */
    public static final long LEAST_BYTES = 16 << 10;

    /** How long a unary call waits for its reservation. */
    public static final Duration MAX_WAIT = Duration.ofSeconds(10);

    private static final long LARGE_BYTES = 2 << 20;

    /** TLS holds an encrypted copy, up to the connection's high water mark. */
    private static final long MAX_COPY_BYTES = 1 << 20;

    /** The overhead of a message, string or bytes field in the gateway, as an object and as JSON. */
    public static final int JSON_VALUE_BYTES = 48;

    /** The header that tells the gateway that a large response belongs to a write that has taken effect. */
    public static final Metadata.Key<String> APPLIED =
            Metadata.Key.of("metastore-applied", Metadata.ASCII_STRING_MARSHALLER);

    private final long maxJsonBytes;
    private final MemoryAccount.Share large;
    private final MemoryAccount.Share others;

    /** @param use the memory category for messages that are not large */
    public ResponseBudget(MemoryAccount account, MemoryUse use) {
        this(account, use, MemoryUse.LARGE_RESPONSES);
    }

    public ResponseBudget(MemoryAccount account, MemoryUse use, MemoryUse largeUse) {
        this.large = account.share(largeUse);
        this.others = account.share(use);
        this.maxJsonBytes = maxJsonBytes(account);
    }

    /** The memory that the gateway's responses may hold, alone or together. */
    public static long maxJsonBytes(MemoryAccount account) {
        return account.capacity() / 2;
    }

    /** Throws {@link ResponseTooLargeException} if the gateway cannot convert a response with this size and number of keys. */
    public void requireFitsAsJson(long bytes, long keys) {
        long jsonBytes = 2 * bytes + 3 * keys * JSON_VALUE_BYTES; // an entry, its key and its value
        long limit = Math.min(maxJsonBytes, Integer.MAX_VALUE);
        if (jsonBytes > limit) {
            throw new ResponseTooLargeException(jsonBytes, limit);
        }
    }

    private MemoryAccount.Share shareFor(long bytes) {
        return bytes >= LARGE_BYTES ? large : others;
    }

    private static long cost(long bytes) {
        return bytes + Math.min(bytes, MAX_COPY_BYTES);
    }

    /** Reserves memory for a message that cannot wait, or returns false. */
    public boolean take(long bytes) {
        return shareFor(bytes).tryAcquire(cost(bytes));
    }

    /** Reserves memory in FIFO order; see {@link MemoryAccount.Share#acquire}. */
    public CompletableFuture<Void> reserve(long bytes) {
        return shareFor(bytes).acquire(this, cost(bytes));
    }

    /** Records a message that is sent whether or not it fits. */
    public void charge(long bytes) {
        shareFor(bytes).charge(cost(bytes));
    }

    /** Releases one reservation, given its exact size. */
    public void give(long bytes) {
        shareFor(bytes).release(cost(bytes));
    }

    public long held() {
        return large.held() + others.held();
    }

    /** Counts the response of an applied write that got no memory, and returns the error for its call. */
    public RuntimeException loss(long bytes) {
        shareFor(bytes).refused();
        return EtcdError.TIMEOUT.exception(); // clients retry a refusal, but take this for an unknown outcome
    }

    /** Counts a message that got no memory, and returns the error for its call. */
    public RuntimeException refusal(long bytes) {
        shareFor(bytes).refused();
        return Refusal.RESPONSE_MEMORY.refuse().exception();
    }
}
