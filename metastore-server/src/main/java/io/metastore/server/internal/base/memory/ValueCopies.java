package io.metastore.server.internal.base.memory;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Keeps {@code ignore_value} puts within the heap of every in-memory engine. Each stores its key's value again, so it
 * adds much more data than its request shows.
 *
 * <p>A value may grow before its copies are applied, so concurrent copies are charged at the maximum request size. If
 * that does not fit, a command waits for the others, and is then judged by the current values. Thread-safe.
 */
public final class ValueCopies {
    private static final int MAX_WAITING_BYTES = 4 << 20;
    private static final int WAITER_BYTES = 1 << 10;

    private record Waiter(Command command, long bytes, CompletableFuture<Void> turn) {
        long heapBytes() {
            return (long) WAITER_BYTES + CommandCodec.sizeOf(command);
        }
    }

    private final MvccStore store;
    private final MemberStore members;
    private final Supplier<OptionalLong> engineBytes;
    private final long maxValueBytes;

    // Guarded by this.
    private final Queue<Waiter> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private long inFlightBytes;

    /**
     * Creates the guard of one member.
     *
     * @param engineBytes the capacity of the cluster's smallest in-memory engine, if there is one
     */
    public ValueCopies(StateMachine state, Supplier<OptionalLong> engineBytes, long maxValueBytes) {
        this.store = state.store();
        this.members = state.members();
        this.engineBytes = engineBytes;
        this.maxValueBytes = maxValueBytes;
    }

    /** The bytes that {@link #reserve} takes for the command; 0 if it needs no reservation. */
    public long charge(Command command) {
        return engineBytes.get().isEmpty() ? 0 : copiedBy(command, key -> maxValueBytes);
    }

    /** Completes when the command may be proposed, or fails with NO_SPACE if its copies do not fit. */
    public CompletableFuture<Void> reserve(Command command) {
        // Not charge(command): it returns 0 if the last in-memory member has left since the caller's own call.
        Waiter waiter = new Waiter(command, copiedBy(command, key -> maxValueBytes), new CompletableFuture<>());
        synchronized (this) {
            if (waitingBytes >= MAX_WAITING_BYTES) {
                return CompletableFuture.failedFuture(
                        Refusal.VALUE_COPIES.refuse().exception());
            }
            waiting.add(waiter);
            waitingBytes += waiter.heapBytes();
        }
        admit(0).forEach(Runnable::run);
        return waiter.turn;
    }

    /** Releases the charge of a command that was applied. */
    public void release(long bytes) {
        if (bytes > 0) {
            admit(bytes).forEach(Runnable::run);
        }
    }

    /** Releases the charge of a failed proposal, and rejects the waiting commands, which would time out one by one. */
    public void abort(long bytes) {
        if (bytes == 0) {
            return;
        }
        List<Waiter> rejected;
        synchronized (this) {
            inFlightBytes -= bytes;
            rejected = List.copyOf(waiting);
            waiting.clear();
            waitingBytes = 0;
        }
        rejected.forEach(waiter ->
                waiter.turn.completeExceptionally(Refusal.VALUE_COPIES.refuse().exception()));
    }

    /** Returns the completions to run outside the lock. */
    private synchronized List<Runnable> admit(long releasedBytes) {
        inFlightBytes -= releasedBytes;
        // Each member may propose copies at the same time.
        long free = (engineBytes.get().orElse(Long.MAX_VALUE) - store.dbSize().inUse())
                / Math.max(1, members.members().size());
        List<Runnable> completions = new ArrayList<>();
        while (!waiting.isEmpty() && (inFlightBytes == 0 || inFlightBytes + waiting.element().bytes <= free)) {
            Waiter next = waiting.remove();
            waitingBytes -= next.heapBytes();
            try {
                if (copiedBy(next.command, this::valueBytes) > free) {
                    throw EtcdError.NO_SPACE.exception();
                }
                inFlightBytes += next.bytes;
                completions.add(() -> next.turn.complete(null));
            } catch (RuntimeException failure) {
                completions.add(() -> next.turn.completeExceptionally(failure));
            }
        }
        return completions;
    }

    private long valueBytes(ByteString key) {
        return store.read(view -> {
            Head head = view.head(Key.of(key));
            return head == null ? 0 : head.value().size();
        });
    }

    private static long copiedBy(Command command, ToLongFunction<ByteString> size) {
        if (command instanceof Command.Asked asked) {
            return copiedBy(asked.command(), size);
        }
        if (command instanceof Command.Txn txn) {
            return copiedBy(txn.request(), size);
        }
        return command instanceof Command.Put put ? copiedBy(put.request(), size) : 0;
    }

    private static long copiedBy(TxnRequest txn, ToLongFunction<ByteString> size) {
        return Math.max(copiedBy(txn.getSuccessList(), size), copiedBy(txn.getFailureList(), size));
    }

    private static long copiedBy(List<RequestOp> ops, ToLongFunction<ByteString> size) {
        long bytes = 0;
        for (RequestOp op : ops) {
            bytes += op.hasRequestTxn() ? copiedBy(op.getRequestTxn(), size) : copiedBy(op.getRequestPut(), size);
        }
        return bytes;
    }

    private static long copiedBy(PutRequest put, ToLongFunction<ByteString> size) {
        // A marker's value is tiny, and each transaction of the Java client may copy one.
        return put.getIgnoreValue() && !Reserved.isMarker(put.getKey()) ? size.applyAsLong(put.getKey()) : 0;
    }
}
