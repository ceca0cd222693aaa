package io.metastore.server.internal.services.grpc.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.internal.replication.Requester;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One waiter in the queue of a lock or election. Each waiter has a key under the name, and the
 * oldest key is the owner. A waiter watches its predecessor's key and then checks again, so each
 * deletion wakes only one waiter (etcd: client/v3/concurrency/key.go).
 */
final class LockWaiter {
    private final LocalClient member;
    private final ByteString prefix;

    // Cancellation and queue progress may happen on different threads.
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable RuntimeException ended;

    @GuardedBy("lock")
    private @Nullable CompletableFuture<Void> predecessor;

    LockWaiter(LocalClient member, ByteString name) {
        this.member = member;
        this.prefix = prefix(name);
    }

    /**
     * The prefix of the keys of all waiters for the name.
     */
    static ByteString prefix(ByteString name) {
        return name.concat(ByteString.copyFromUtf8("/"));
    }

    /**
     * The waiter's key for a lease. A negative lease ID, which no client can hold, is formatted as
     * in Go.
     */
    ByteString keyOf(long lease) {
        return prefix.concat(ByteString.copyFrom(Long.toString(lease, 16), StandardCharsets.US_ASCII));
    }

    /**
     * The request that reads the owner's key.
     */
    static RangeRequest first(ByteString name) {
        return one(prefix(name), SortOrder.ASCEND).build();
    }

    /** The request that reads the key before the one that was created at this revision. */
    static RangeRequest predecessor(ByteString name, long createRevision) {
        return one(prefix(name), SortOrder.DESCEND)
                .setMaxCreateRevision(createRevision - 1)
                .build();
    }

    private static RangeRequest.Builder one(ByteString prefix, SortOrder order) {
        return RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(endOf(prefix))
                .setSortTarget(SortTarget.CREATE)
                .setSortOrder(order)
                .setLimit(1);
    }

    /** Returns the range end of the prefix, by replacing its final slash with the next character, '0'. */
    static ByteString endOf(ByteString prefix) {
        return prefix.substring(0, prefix.size() - 1).concat(ByteString.copyFromUtf8("0"));
    }

    /** Waits for all predecessors, and then reads the key, which may have been deleted meanwhile. Fails if the caller has left. */
    CompletableFuture<RangeResponse> awaitTurn(QueueKey own) {
        return await(predecessor(own.name(), own.createRevision()))
                .thenCompose(turn -> member.range(own.read()))
                .thenCompose(found -> member.hasCallerLeft()
                        ? CompletableFuture.failedFuture(Requester.left())
                        : CompletableFuture.completedFuture(found));
    }

    /** Completes when the request finds no waiter. */
    private CompletableFuture<Void> await(RangeRequest earlier) {
        return member.waiters(earlier).thenCompose(before -> {
            if (member.hasCallerLeft()) {
                return CompletableFuture.failedFuture(Requester.left());
            }
            if (before.getKvsCount() == 0) {
                return CompletableFuture.completedFuture(null);
            }
            return deleted(before.getKvs(0).getKey(), before.getHeader().getRevision())
                    .thenCompose(gone -> await(earlier));
        });
    }

    private CompletableFuture<Void> deleted(ByteString key, long fromRevision) {
        CompletableFuture<Void> deleted = new CompletableFuture<>();
        synchronized (lock) {
            if (ended != null) {
                return CompletableFuture.failedFuture(ended);
            }
            predecessor = deleted;
        }
        WaitForDelete wait = new WaitForDelete(deleted);
        LocalWatch watch = member.watch(
                WatchCreateRequest.newBuilder()
                        .setKey(key)
                        .setStartRevision(fromRevision)
                        .build(),
                wait);
        wait.started(watch);
        deleted.whenComplete((done, failure) -> watch.close());
        return deleted;
    }

    /** Ends the wait for a predecessor, because the caller has cancelled. */
    void cancel() {
        end(Status.CANCELLED.asRuntimeException());
    }

    /** Fails {@link #await} only if it has to wait, because the caller can still receive the lock. */
    void stop() {
        end(EtcdError.STOPPED.exception());
    }

    private void end(RuntimeException cause) {
        CompletableFuture<Void> wait;
        synchronized (lock) {
            ended = cause;
            wait = predecessor;
        }
        if (wait != null) {
            wait.completeExceptionally(cause);
        }
    }

    private static final class WaitForDelete implements LocalWatch.Listener {
        private final CompletableFuture<Void> deleted;
        private final CompletableFuture<LocalWatch> watch = new CompletableFuture<>();

        WaitForDelete(CompletableFuture<Void> deleted) {
            this.deleted = deleted;
        }

        /**
         * Events may arrive before the call that opens the watch returns.
         */
        void started(LocalWatch opened) {
            watch.complete(opened);
        }

        @Override
        public void events(WatchResponse response) {
            if (response.getEventsList().stream().anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
                deleted.complete(null);
            } else {
                watch.thenAccept(LocalWatch::next);
            }
        }

        @Override
        public void ended(StatusRuntimeException cause) {
            deleted.completeExceptionally(cause);
        }
    }
}
