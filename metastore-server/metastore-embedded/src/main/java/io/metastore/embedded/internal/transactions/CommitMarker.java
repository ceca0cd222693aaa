package io.metastore.embedded.internal.transactions;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.Reserved;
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
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Keys;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A key that shows whether a commit was applied. The network may deliver any number of copies of a request, at any time and whatever
 * the client has received. One thread uses a marker at a time.
 *
 * <p>A commit requires the key's last revision, and writes a value of its own. Every other write of the key is a fence, which
 * changes only the revision. So at most one copy is applied, none is applied after a fence, and the value then tells the outcome. A
 * commit whose conditions are false is its own fence. After any error, the client sends one.
 */
final class CommitMarker {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

    /** An interrupt usually means a shutdown, which should still learn the outcome from a healthy cluster. */
    private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(1);

    /** A user may use every marker whose key it knows. One who can list markers must not guess a commit's value either. */
    private static final SecureRandom SECRETS = new SecureRandom();

    private final Keys key = new Keys(Reserved.newMarker(SECRETS), ByteString.EMPTY);

    /** A late copy of the creation can create the key again, without its value. */
    private final long createRevision;

    private long revision;

    private ByteString value = ByteString.EMPTY;
    private boolean usable = true;

    /** Creates the key first. Otherwise its absence could also mean that someone has deleted it after the commit. */
    CommitMarker(Rpc rpc, long leaseId) {

        TxnRequest request = TxnRequest.newBuilder()
                .addCompare(unchanged())
                .addSuccess(put(PutRequest.newBuilder().setLease(leaseId)))
                .addSuccess(get())
                .addFailure(get())
                .build();
        KeyValue created = lastRead(send(rpc.repeatable(), request)).orElseThrow();
        this.createRevision = created.getCreateRevision();
        this.revision = created.getModRevision();
    }

    /** The last known revision of the key. */
    long revision() {
        return revision;
    }

    /** Whether the key was last seen to exist, and no copy of a commit can succeed any more. */
    boolean isUsable() {
        return usable;
    }

    /**
     * Returns whether the transaction was applied. If it returns false or throws a rejection, it never will be.
     *
     * @param settleTimeout for finding out the outcome after an error
     */
    boolean commit(Rpc rpc, Commit commit, Duration settleTimeout) {
        try {
            return commit(
                    rpc, commit, commit.request().toBuilder().addAllSuccess(commit.historyCheck()), settleTimeout);
        } catch (RejectedException rejected) {
            if (commit.historyCheck().isEmpty() || !Errors.is(rejected, EtcdError.TOO_MANY_OPS)) {
                throw rejected;
            }
        }
        // The writes leave no room for the check. After a commit with only the check, the marker's revision proves the
        // history.
        return commit(rpc, commit, TxnRequest.newBuilder().addAllSuccess(commit.historyCheck()), settleTimeout)
                && commit(rpc, commit, commit.request().toBuilder(), settleTimeout);
    }

    private boolean commit(Rpc rpc, Commit commit, TxnRequest.Builder txn, Duration settleTimeout) {
        value = ByteString.copyFromUtf8(Long.toHexString(SECRETS.nextLong()))
                .concat(commit.addsJob() ? Reserved.ADDS_JOB : ByteString.EMPTY);
        TxnRequest request = txn.addCompare(unchanged())
                .addSuccess(put(PutRequest.newBuilder().setValue(value).setIgnoreLease(true)))
                .addFailure(fence())
                .addFailure(get())
                .build();
        usable = false;
        AtomicBoolean wasSent = new AtomicBoolean();
        MetaStoreException failure = null;
        try {
            TxnResponse response =
                    awaitCommit(rpc.call(KVGrpc.getTxnMethod(), request, cause -> wasSent.set(cause.wasEverSent())));
            if (response.getSucceeded()) {
                revision = response.getHeader().getRevision();
                usable = true;
                return true;
            }
            Optional<KeyValue> fenced = lastRead(response).filter(this::isOriginal);
            if (fenced.isPresent()) {
                return advanceTo(fenced.get());
            }
        } catch (RejectedException rejected) {
            // In process there is no proxy, so a rejection concerns the only copy.
            if (!wasSent.get() || !rpc.invoker().router().isRemote()) {
                usable = !Errors.is(rejected, EtcdError.KEY_NOT_FOUND); // only the fence needs its key
                if (usable) {
                    throw rejected;
                }
                return false;
            }
            failure = rejected;
        } catch (OutcomeUnknownException unanswered) {
            failure = unanswered;
        }
        if (settle(rpc.withTimeout(settleTimeout).urgent().repeatable(), commit.readRevision(), failure)) {
            return true;
        }
        // Without its marker, the commit is repeated with another. An error with another cause then occurs again.
        if (failure != null && (usable || failure.reason() == Reason.NO_SPACE)) {
            throw Errors.withoutEffect(failure);
        }
        return false;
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

    private boolean isOriginal(KeyValue entry) {
        return entry.getCreateRevision() == createRevision;
    }

    /** Returns whether the commit was applied before this fence. */
    private boolean advanceTo(KeyValue fenced) {
        revision = fenced.getModRevision();
        usable = true;
        return fenced.getValue().equals(value);
    }

    /** Finds out whether the commit was applied, and otherwise prevents it. */
    private boolean settle(Rpc rpc, long readRevision, @Nullable MetaStoreException cause) {
        TxnRequest.Builder fence = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key.start())
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(createRevision))
                .addSuccess(fence())
                .addSuccess(get());
        long start = System.nanoTime();
        while (!Thread.currentThread().isInterrupted()) {
            try {
                TxnResponse response = send(rpc, fence.build());
                Optional<KeyValue> fenced = response.getSucceeded() ? lastRead(response) : Optional.empty();
                return fenced.isPresent()
                        ? advanceTo(fenced.get())
                        : wasWrittenBetween(
                                rpc,
                                Math.max(revision, readRevision),
                                response.getHeader().getRevision());
            } catch (MetaStoreException failure) {
                if (failure.reason() == Reason.NO_SPACE && fence.getSuccess(0).hasRequestPut()) {
                    fence.setSuccess(0, RequestOp.newBuilder().setRequestDeleteRange(key.delete()));
                } else if (!(Errors.isTransient(failure) || Errors.is(failure, EtcdError.FUTURE_REVISION))
                        || Duration.ofNanos(System.nanoTime() - start).compareTo(rpc.timeout()) > 0) {
                    throw new OutcomeUnknownException(
                            failure.reason(),
                            "cannot find out whether the transaction was applied: " + failure.getMessage(),
                            cause);
                }
                rpc.runtime().sleep(RETRY_PAUSE);
            }
        }
        throw new OutcomeUnknownException(Reason.INTERRUPTED, "interrupted while waiting for the commit", cause);
    }

    /**
     * A fence in a full store, the expiry of its lease or another client has deleted the key. A binary search of the history finds
     * its last value.
     *
     * @param before a revision from before the commit was sent
     * @param deleted a revision without the key
     */
    private boolean wasWrittenBetween(Rpc rpc, long before, long deleted) {
        RejectedException compacted = null;
        long low = before;
        long high = deleted;
        while (high - low > 1) {
            long middle = low + (high - low) / 2;
            try {
                Optional<KeyValue> past = Futures.await(rpc.call(
                                KVGrpc.getRangeMethod(),
                                key.range().setRevision(middle).build()))
                        .getKvsList()
                        .stream()
                        .filter(this::isOriginal)
                        .findFirst();
                if (past.isEmpty()) {
                    high = middle;
                    continue;
                }
                if (past.get().getValue().equals(value)) {
                    return true;
                }
                compacted = null;
            } catch (RejectedException rejected) {
                if (rejected.reason() != Reason.COMPACTED) {
                    throw rejected;
                }
                compacted = rejected;
            }
            low = middle;
        }
        if (compacted != null) {
            throw compacted;
        }
        return false;
    }

    private Compare.Builder unchanged() {
        return Compare.newBuilder()
                .setKey(key.start())
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(revision);
    }

    private RequestOp.Builder put(PutRequest.Builder content) {
        return RequestOp.newBuilder().setRequestPut(content.setKey(key.start()));
    }

    /** Fails if the key is gone. */
    private RequestOp.Builder fence() {
        return put(PutRequest.newBuilder().setIgnoreValue(true).setIgnoreLease(true));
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
