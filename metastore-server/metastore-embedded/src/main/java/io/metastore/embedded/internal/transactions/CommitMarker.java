package io.metastore.embedded.internal.transactions;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.embedded.internal.watches.WatchGroups;
import io.metastore.embedded.internal.watches.Watches;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * A key that shows whether a commit was applied. The commit requires the key's last revision, and writes the key again. If its
 * response is lost, the client overwrites the key unless it has changed. Either the commit has changed it, or the commit can never
 * succeed, however late it arrives. One thread uses a marker at a time.
 */
final class CommitMarker {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
    /** An interrupt usually means a shutdown, which should still learn the outcome from a healthy cluster. */
    private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(1);

    /** A commit writes an empty value. */
    private static final ByteString FENCED = ByteString.copyFromUtf8("fenced");

    private final Keys key;
    private final long leaseId;
    private long revision;
    private boolean usable = true;

    private CommitMarker(ByteString key, long leaseId) {
        this.key = new Keys(key, ByteString.EMPTY);
        this.leaseId = leaseId;
    }

    /** Creates the key first. Otherwise its absence could also mean that someone has deleted it after the commit. */
    static CommitMarker create(Rpc rpc, ByteString key, long leaseId) {
        CommitMarker marker = new CommitMarker(key, leaseId);
        TxnRequest request = TxnRequest.newBuilder()
                .addCompare(marker.unchanged())
                .addSuccess(marker.put())
                .addSuccess(marker.get())
                .addFailure(marker.get())
                .build();
        marker.revision =
                lastRead(send(rpc.repeatable(), request)).orElseThrow().getModRevision();
        return marker;
    }

    /** Whether the user may read and write this key. The request changes nothing. */
    static boolean isPermitted(Rpc rpc, ByteString key) {
        CommitMarker marker = new CommitMarker(key, KvCalls.NO_LEASE);
        TxnRequest never = TxnRequest.newBuilder()
                .addCompare(marker.unchanged().setResult(Compare.CompareResult.LESS))
                .addSuccess(marker.put())
                .build();
        try {
            send(rpc.repeatable(), never);
            return true;
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.PERMISSION_DENIED) {
                throw rejected;
            }
            return false;
        }
    }

    /** Whether the key is known to exist at its last revision, with no commit in flight. */
    boolean isUsable() {
        return usable;
    }

    /** Returns whether the transaction was applied. If it returns false or throws a rejection, it never will be. */
    boolean commit(Rpc rpc, WatchGroups watches, TxnRequest.Builder txn) {
        TxnRequest request =
                txn.addCompare(unchanged()).addSuccess(put()).addFailure(get()).build();
        usable = false;
        TxnResponse response;
        try {
            response = awaitCommit(rpc.call(KVGrpc.getTxnMethod(), request));
        } catch (MetaStoreException failure) {
            // etcd can apply the write that crosses its quota, and still reject it.
            if (failure instanceof RejectedException && failure.reason() != Reason.NO_SPACE) {
                usable = true;
                throw failure;
            }
            if (settle(rpc, watches, failure)) {
                return true;
            }
            throw Errors.withoutEffect(failure);
        }
        if (response.getSucceeded()) {
            revision = response.getHeader().getRevision();
            usable = true;
            return true;
        }
        return lastRead(response).map(this::advanceTo).orElse(false); // a proxy may have sent the request twice
    }

    private static TxnResponse awaitCommit(CompletableFuture<TxnResponse> response) {
        try {
            response.get();
        } catch (InterruptedException interrupted) {
            Futures.awaitQuietly(response, INTERRUPT_GRACE);
            Thread.currentThread().interrupt();
        } catch (ExecutionException reportedBelow) {
            // Futures.await adds the caller's stack.
        }
        return Futures.await(response);
    }

    /** Returns whether the commit in flight has written this version of the key. */
    private boolean advanceTo(KeyValue current) {
        boolean applied = current.getCreateRevision() <= revision
                && current.getModRevision() > revision
                && current.getValue().isEmpty();
        usable = applied || current.getModRevision() == revision;
        revision = current.getModRevision();
        return applied;
    }

    /** Finds out whether a commit without a response was applied, and otherwise prevents it. */
    private boolean settle(Rpc caller, WatchGroups watches, MetaStoreException lost) {
        Duration patience = Comparators.max(caller.timeout(), ClientRuntime.DEFAULT_TIMEOUT);
        Rpc rpc = caller.withTimeout(patience).urgent().repeatable();
        TxnRequest.Builder fence = TxnRequest.newBuilder()
                .addCompare(unchanged())
                .addSuccess(put(FENCED))
                .addFailure(get());
        long start = System.nanoTime();
        while (!Thread.currentThread().isInterrupted()) {
            try {
                TxnResponse response = send(rpc, fence.build());
                return !response.getSucceeded()
                        && lastRead(response)
                                .map(this::advanceTo)
                                .orElseGet(() -> wasWrittenBeforeDeletion(rpc, watches));
            } catch (MetaStoreException failure) {
                if (failure.reason() == Reason.NO_SPACE && fence.getSuccess(0).hasRequestPut()) {
                    fence.setSuccess(0, RequestOp.newBuilder().setRequestDeleteRange(key.delete()));
                } else if (!Errors.isTransient(failure)
                        || Duration.ofNanos(System.nanoTime() - start).compareTo(patience) > 0) {
                    throw new OutcomeUnknownException(
                            failure.reason(),
                            "cannot find out whether the transaction was applied: " + failure.getMessage(),
                            lost);
                }
                Futures.sleep(RETRY_PAUSE);
            }
        }
        throw new OutcomeUnknownException(Reason.INTERRUPTED, "interrupted while waiting for the commit", lost);
    }

    /** A fence in a full store, the expiry of its lease or another client has deleted the key. Its history shows what came first. */
    private boolean wasWrittenBeforeDeletion(Rpc rpc, WatchGroups watches) {
        CompletableFuture<Boolean> written = new CompletableFuture<>();
        var timeout = rpc.runtime()
                .schedule(
                        rpc.timeout(),
                        () -> written.completeExceptionally(
                                new RejectedException(Reason.UNAVAILABLE, "the cluster has not sent its history")));
        try (Watch watch = Futures.await(new Watches(new KvCalls(rpc, Namespace.NONE), watches)
                .openInternal(
                        key,
                        revision + 1,
                        event -> written.complete(event.current()
                                .filter(put -> put.value().isEmpty())
                                .isPresent())))) {
            var unused = watch.whenClosed().whenComplete((closed, failure) -> {
                if (failure != null) {
                    written.completeExceptionally(failure);
                }
            });
            return Futures.await(written);
        } finally {
            timeout.cancel(false);
        }
    }

    private Compare.Builder unchanged() {
        return Compare.newBuilder()
                .setKey(key.start())
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(revision);
    }

    private RequestOp.Builder put() {
        return put(ByteString.EMPTY);
    }

    private RequestOp.Builder put(ByteString value) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder()
                        .setKey(key.start())
                        .setValue(value)
                        .setLease(leaseId));
    }

    private RequestOp.Builder get() {
        return RequestOp.newBuilder().setRequestRange(key.range());
    }

    private static Optional<KeyValue> lastRead(TxnResponse response) {
        return response.getResponses(response.getResponsesCount() - 1).getResponseRange().getKvsList().stream()
                .findFirst();
    }

    private static TxnResponse send(Rpc rpc, TxnRequest request) {
        return Futures.await(rpc.call(KVGrpc.getTxnMethod(), request));
    }
}
