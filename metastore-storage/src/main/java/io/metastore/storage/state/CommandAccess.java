package io.metastore.storage.state;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks a caller's permissions for a request, using the ranges as they are executed (etcd:
 * etcdserver/apply/auth.go). The checks run when the request arrives, and again at apply time
 * against the state at that point.
 * <p>Each check returns null if access is allowed, otherwise the error.
 */
public final class CommandAccess {
    /** Finds the first and last key of a lease. */
    public interface LeaseEnds {
        /** Returns those keys, or enclosing ones that pass the test. Empty if there are none; null if unknown. */
        @Nullable
        List<Key> of(long lease, Predicate<List<Key>> closeEnough);
    }

    private final AuthState auth;
    private final Caller caller;
    private final LongFunction<? extends Iterable<Key>> keysOfLease;
    private final LeaseEnds firstAndLastKeyOfLease;
    private final Supplier<Boolean> grantsMarkers;

    /**
     * @param keysOfLease the keys attached to a lease; queried only if the caller lacks access to
     * the whole keyspace
     */
    public CommandAccess(AuthState auth, Caller caller, LongFunction<List<Key>> keysOfLease) {
        this(auth, caller, keysOfLease, (lease, closeEnough) -> null);
    }

    /**
     * Creates a check that need not load the keys of a lease.
     *
     * @param firstAndLastKeyOfLease the first and last attached key, found without a scan; a lease may have
     * very many keys, and these two usually decide the check
     */
    public CommandAccess(
            AuthState auth,
            Caller caller,
            LongFunction<? extends Iterable<Key>> keysOfLease,
            LeaseEnds firstAndLastKeyOfLease) {
        this(auth, caller, keysOfLease, firstAndLastKeyOfLease, () -> true);
    }

    CommandAccess(
            AuthState auth,
            Caller caller,
            LongFunction<? extends Iterable<Key>> keysOfLease,
            LeaseEnds firstAndLastKeyOfLease,
            Supplier<Boolean> grantsMarkers) {
        this.grantsMarkers = grantsMarkers;
        this.auth = auth;
        this.caller = caller;
        this.keysOfLease = keysOfLease;
        this.firstAndLastKeyOfLease = firstAndLastKeyOfLease;
    }

    /**
     * Checks a command that a client requested.
     */
    public @Nullable EtcdError refusalOfAsked(Command command) {
        if (command instanceof Command.Compact || command instanceof Command.Alarm) {
            return auth.refusalToAdminister(caller);
        }
        if (command instanceof Command.LeaseGrant || command instanceof Command.LeaseRevoke) {
            EtcdError refusal = auth.refusalToAnonymous(caller);
            return refusal == null ? refusal(command) : refusal;
        }
        return refusal(command);
    }

    /**
     * Checks any command. Members also propose compactions, grants and alarms themselves.
     */
    public @Nullable EtcdError refusal(Command command) {
        if (command instanceof Command.Put put) {
            return refusal(put.request());
        }
        if (command instanceof Command.Txn txn) {
            return refusal(txn.request());
        }
        if (command instanceof Command.DeleteRange delete) {
            return refusal(delete.request());
        }
        if (command instanceof Command.LeaseRevoke revoke) {
            return refusalToChangeLease(revoke.request().getID());
        }
        if (command instanceof Command.ChangeAuth) {
            return auth.refusalToAdminister(caller);
        }
        return null;
    }

    public @Nullable EtcdError refusal(RangeRequest range) {
        return refusalToRead(range.getKey(), range.getRangeEnd());
    }

    private @Nullable EtcdError refusalToRead(ByteString key, ByteString end) {
        return unlessMarker(auth.refusalToRead(caller, KeyRange.fromRequest(key, end)), key, end);
    }

    private @Nullable EtcdError refusalToWrite(ByteString key, ByteString end) {
        return unlessMarker(auth.refusalToWrite(caller, KeyRange.fromRequest(key, end)), key, end);
    }

    /** Every writer may use a marker that it names exactly. The key is its client's secret, so no call may list it without a permission. */
    private @Nullable EtcdError unlessMarker(@Nullable EtcdError refusal, ByteString key, ByteString end) {
        return refusal == EtcdError.PERMISSION_DENIED
                        && end.isEmpty()
                        && Reserved.isMarker(key)
                        && auth.mayWriteAny(caller.user())
                        && grantsMarkers.get()
                ? null
                : refusal;
    }

    public @Nullable EtcdError refusalToRead(KeyRange range) {
        return auth.refusalToRead(caller, range);
    }

    private @Nullable EtcdError refusal(PutRequest put) {
        // A marker must expire.
        EtcdError refusal = put.getLease() == Lease.NONE && !put.getIgnoreLease()
                ? auth.refusalToWrite(caller, KeyRange.ofKey(Key.of(put.getKey())))
                : refusalToWrite(put.getKey(), ByteString.EMPTY);
        if (refusal == null && put.getLease() != Lease.NONE) {
            // Attaching a key to a lease requires write permission on the lease's other keys, which
            // expire with it.
            refusal = refusalToChangeLease(put.getLease());
        }
        return refusal == null && put.getPrevKv() ? refusalToRead(put.getKey(), ByteString.EMPTY) : refusal;
    }

    private @Nullable EtcdError refusal(DeleteRangeRequest delete) {
        EtcdError refusal = refusalToWrite(delete.getKey(), delete.getRangeEnd());
        return refusal == null && delete.getPrevKv() ? refusalToRead(delete.getKey(), delete.getRangeEnd()) : refusal;
    }

    /**
     * Checks both branches, because the choice of branch could reveal unreadable data.
     */
    public @Nullable EtcdError refusal(TxnRequest txn) {
        for (Compare compare : txn.getCompareList()) {
            EtcdError refusal = refusalToRead(compare.getKey(), compare.getRangeEnd());
            if (refusal != null) {
                return refusal;
            }
        }
        EtcdError refusal = refusal(txn.getSuccessList());
        return refusal == null ? refusal(txn.getFailureList()) : refusal;
    }

    private @Nullable EtcdError refusal(List<RequestOp> operations) {
        for (RequestOp operation : operations) {
            EtcdError refusal = switch (operation.getRequestCase()) {
                case REQUEST_RANGE -> refusal(operation.getRequestRange());
                case REQUEST_PUT -> refusal(operation.getRequestPut());
                case REQUEST_DELETE_RANGE -> refusal(operation.getRequestDeleteRange());
                case REQUEST_TXN -> refusal(operation.getRequestTxn());
                case REQUEST_NOT_SET -> null;
            };
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    /**
     * Renewing, revoking or attaching to a lease requires write permission on all its keys.
     */
    public @Nullable EtcdError refusalToChangeLease(long lease) {
        if (auth.refusalToAdminister(caller) == null) {
            return null;
        }
        List<Key> ends = firstAndLastKeyOfLease.of(lease, this::mayWriteAllBetween);
        if (ends != null && mayWriteAllBetween(ends)) {
            return null;
        }
        EtcdError refusal = ends == null ? null : refusalToWriteEach(ends);
        return refusal != null ? refusal : refusalToWriteEach(keysOfLease.apply(lease));
    }

    private @Nullable EtcdError refusalToWriteEach(Iterable<Key> keys) {
        for (Key key : keys) {
            EtcdError refusal = refusalToWrite(ByteString.copyFrom(key.bytes()), ByteString.EMPTY);
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    private boolean mayWriteAllBetween(List<Key> ends) {
        if (ends.isEmpty()) {
            return true;
        }
        KeyRange all = new KeyRange(ends.getFirst(), ends.getLast().successor());
        return auth.refusalToWrite(caller, all) == null;
    }

    /**
     * Checks the permission to list a lease's keys.
     */
    public @Nullable EtcdError refusalToSeeLease(long lease) {
        if (auth.refusalToAdminister(caller) == null) {
            return null;
        }
        for (Key key : keysOfLease.apply(lease)) {
            EtcdError refusal = auth.refusalToRead(caller, KeyRange.ofKey(key));
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }
}
