package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.process.Requests;
import java.util.Random;

/** Generates random requests on a few keys and leases, whose permissions are constantly granted and revoked. */
final class UserRequests {
    private static final int LEASES = 4;

    private final Random random;

    UserRequests(Random random) {
        this.random = random;
    }

    Rpc next() {
        long lease = 1 + random.nextInt(LEASES);
        return switch (random.nextInt(20)) {
            case 0, 1, 2, 3 -> Rpc.of(KVGrpc.getPutMethod(), put());
            case 4, 5, 6, 7 -> Rpc.of(KVGrpc.getRangeMethod(), get());
            case 8 -> Rpc.of(KVGrpc.getRangeStreamMethod(), get());
            case 9, 10 -> Rpc.of(KVGrpc.getDeleteRangeMethod(), delete());
            case 11, 12, 13, 14 -> Rpc.of(KVGrpc.getTxnMethod(), txn(2));
            case 15 -> Rpc.of(LeaseGrpc.getLeaseGrantMethod(), Requests.grant(lease, 100_000));
            case 16 ->
                Rpc.of(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder().setID(lease).build());
            case 17 -> Rpc.of(LeaseGrpc.getLeaseTimeToLiveMethod(), Requests.timeToLive(lease, random.nextBoolean()));
            case 18 ->
                Rpc.of(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            default -> Rpc.of(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
        };
    }

    ByteString key() {
        return random.nextInt(40) == 0 ? ByteString.EMPTY : Keys.utf8(String.valueOf((char) ('a' + random.nextInt(6))));
    }

    /** Returns a non-empty range for a request; see {@link KnownDifference#PERMISSION_FOR_NO_KEYS}. */
    private Keys.Range requestedRange() {
        Keys.Range range = range();
        boolean isEmpty = !range.end().isEmpty()
                && !range.end().equals(Keys.ZERO)
                && ByteString.unsignedLexicographicalComparator().compare(range.key(), range.end()) >= 0;
        return isEmpty ? new Keys.Range(range.key(), ByteString.EMPTY) : range;
    }

    Keys.Range range() {
        ByteString end = switch (random.nextInt(8)) {
            case 0, 1, 2 -> ByteString.EMPTY;
            case 3 -> Keys.ZERO;
            default -> key();
        };
        return new Keys.Range(random.nextInt(20) == 0 ? Keys.ZERO : key(), end);
    }

    WatchCreateRequest watch() {
        Keys.Range range = requestedRange();
        return WatchCreateRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setStartRevision(random.nextInt(10) == 0 ? -1 : 0)
                .build();
    }

    private PutRequest put() {
        PutRequest.Builder put =
                PutRequest.newBuilder().setKey(key()).setValue(Keys.utf8("v")).setPrevKv(random.nextInt(4) == 0);
        return random.nextInt(3) == 0 ? put.setLease(1 + random.nextInt(LEASES)).build() : put.build();
    }

    private RangeRequest get() {
        Keys.Range range = requestedRange();
        return RangeRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setSerializable(random.nextBoolean())
                .build();
    }

    private DeleteRangeRequest delete() {
        Keys.Range range = requestedRange();
        return DeleteRangeRequest.newBuilder()
                .setKey(range.key())
                .setRangeEnd(range.end())
                .setPrevKv(random.nextBoolean())
                .build();
    }

    private TxnRequest txn(int depth) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        if (random.nextBoolean()) {
            Keys.Range range = requestedRange();
            txn.addCompare(Compare.newBuilder()
                    .setKey(range.key())
                    .setRangeEnd(range.end())
                    .setTarget(Compare.CompareTarget.VERSION)
                    .setResult(Compare.CompareResult.GREATER)
                    .setVersion(random.nextInt(3)));
        }
        for (int i = random.nextInt(3); i > 0; i--) {
            txn.addSuccess(operation(depth));
        }
        for (int i = random.nextInt(2); i > 0; i--) {
            txn.addFailure(operation(depth));
        }
        return txn.build();
    }

    private RequestOp operation(int depth) {
        RequestOp.Builder operation = RequestOp.newBuilder();
        return switch (random.nextInt(depth > 0 ? 8 : 6)) {
            case 0, 1 -> operation.setRequestPut(put()).build();
            case 2, 3, 4 -> operation.setRequestRange(get()).build();
            case 5 -> operation.setRequestDeleteRange(delete()).build();
            default -> operation.setRequestTxn(txn(depth - 1)).build();
        };
    }
}
