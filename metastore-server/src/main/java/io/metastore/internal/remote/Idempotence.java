package io.metastore.internal.remote;

import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.TxnRequest;
import java.util.Set;
import java.util.stream.Stream;

/** Lists the requests that can be repeated although an earlier attempt may have been applied. */
public final class Idempotence {
    private static final Set<Class<?>> ALWAYS = Set.of(
            RangeRequest.class,
            AuthenticateRequest.class,
            LeaseKeepAliveRequest.class,
            LeaseTimeToLiveRequest.class,
            LeaseLeasesRequest.class,
            LeaseRevokeRequest.class,
            MemberListRequest.class,
            StatusRequest.class,
            HashKVRequest.class);

    private Idempotence() {}

    public static boolean holdsFor(Object request) {
        if (request instanceof TxnRequest txn) {
            return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                    .allMatch(RequestOp::hasRequestRange);
        }
        if (request instanceof LeaseGrantRequest grant) {
            return grant.getID() != 0; // the repetition fails with "lease already exists"
        }
        return request instanceof AlarmRequest alarm
                ? alarm.getAction() == AlarmRequest.AlarmAction.GET
                : ALWAYS.contains(request.getClass());
    }
}
