package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthDisableRequest;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.AuthRoleRevokePermissionRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserGetRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.AuthUserRevokeRoleRequest;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaderKey;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.ProclaimRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.ResignRequest;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.server.process.Requests;
import java.util.List;
import java.util.stream.Stream;

/** One request per method, for authorization tests. */
final class EveryMethod {

    /** Ranges relative to a permission on [m, n): inside, equal, exceeding one or both ends, and unbounded. */
    static final List<Keys.Range> RANGES = List.of(
            range("m", ""),
            range("n", ""),
            range("m1", "m5"),
            range("m", "n"),
            range("l", "m5"),
            range("m5", "o"),
            range("a", "z"),
            new Keys.Range(Keys.utf8("m"), Keys.ZERO),
            new Keys.Range(Keys.ZERO, Keys.ZERO));

    private EveryMethod() {}

    private static Keys.Range range(String key, String end) {
        return new Keys.Range(Keys.utf8(key), Keys.utf8(end));
    }

    static List<MethodDescriptor<?, ?>> served() {
        return Stream.of(
                        KVGrpc.getServiceDescriptor(),
                        WatchGrpc.getServiceDescriptor(),
                        LeaseGrpc.getServiceDescriptor(),
                        ClusterGrpc.getServiceDescriptor(),
                        MaintenanceGrpc.getServiceDescriptor(),
                        AuthGrpc.getServiceDescriptor(),
                        LockGrpc.getServiceDescriptor(),
                        ElectionGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .toList();
    }

    /**
     * Returns one call per supported method. No call removes what another needs, and key requests use the given key.
     */
    static List<Rpc> harmless(ByteString key) {
        return List.of(
                Rpc.of(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder().setKey(key).build()),
                Rpc.of(
                        KVGrpc.getRangeStreamMethod(),
                        RangeRequest.newBuilder().setKey(key).build()),
                Rpc.of(
                        KVGrpc.getPutMethod(),
                        PutRequest.newBuilder().setKey(key).build()),
                Rpc.of(
                        KVGrpc.getDeleteRangeMethod(),
                        DeleteRangeRequest.newBuilder().setKey(key).build()),
                Rpc.of(KVGrpc.getTxnMethod(), TxnRequest.getDefaultInstance()),
                Rpc.of(
                        KVGrpc.getTxnMethod(),
                        TxnRequest.newBuilder()
                                .addFailure(RequestOp.newBuilder()
                                        .setRequestPut(PutRequest.newBuilder().setKey(key)))
                                .build()),
                Rpc.of(KVGrpc.getCompactMethod(), CompactionRequest.getDefaultInstance()),
                Rpc.of(LeaseGrpc.getLeaseGrantMethod(), Requests.grant(7, 1000)),
                Rpc.of(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        LeaseKeepAliveRequest.newBuilder().setID(8).build()),
                Rpc.of(LeaseGrpc.getLeaseTimeToLiveMethod(), Requests.timeToLive(8, true)),
                Rpc.of(
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        LeaseTimeToLiveRequest.newBuilder().setID(8).build()),
                Rpc.of(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance()),
                Rpc.of(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder().setID(7).build()),
                Rpc.of(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance()),
                Rpc.of(
                        ClusterGrpc.getMemberListMethod(),
                        MemberListRequest.newBuilder().setLinearizable(true).build()),
                Rpc.of(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()),
                Rpc.of(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance()),
                Rpc.of(
                        MaintenanceGrpc.getAlarmMethod(),
                        Requests.alarm(AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.NOSPACE, 0)),
                Rpc.of(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance()),
                Rpc.of(MaintenanceGrpc.getHashMethod(), HashRequest.getDefaultInstance()),
                Rpc.of(MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()),
                Rpc.of(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance()),
                Rpc.of(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance()),
                Rpc.of(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance()),
                Rpc.of(
                        AuthGrpc.getUserGetMethod(),
                        AuthUserGetRequest.newBuilder().setName("plain").build()),
                Rpc.of(
                        AuthGrpc.getUserGetMethod(),
                        AuthUserGetRequest.newBuilder().setName("root").build()),
                Rpc.of(AuthGrpc.getUserGetMethod(), AuthUserGetRequest.getDefaultInstance()),
                Rpc.of(
                        AuthGrpc.getUserAddMethod(),
                        AuthUserAddRequest.newBuilder().setName("plain").build()),
                Rpc.of(AuthGrpc.getUserAddMethod(), Requests.addUser("new", "x".repeat(73))),
                Rpc.of(
                        AuthGrpc.getUserDeleteMethod(),
                        AuthUserDeleteRequest.newBuilder().setName("root").build()),
                Rpc.of(
                        AuthGrpc.getUserChangePasswordMethod(),
                        AuthUserChangePasswordRequest.newBuilder()
                                .setName("nobody")
                                .build()),
                Rpc.of(AuthGrpc.getUserGrantRoleMethod(), Requests.grantRole("plain", "none")),
                Rpc.of(
                        AuthGrpc.getUserRevokeRoleMethod(),
                        AuthUserRevokeRoleRequest.newBuilder()
                                .setName("plain")
                                .setRole("none")
                                .build()),
                Rpc.of(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance()),
                Rpc.of(
                        AuthGrpc.getRoleGetMethod(),
                        AuthRoleGetRequest.newBuilder().setRole("root").build()),
                Rpc.of(AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.getDefaultInstance()),
                Rpc.of(
                        AuthGrpc.getRoleDeleteMethod(),
                        AuthRoleDeleteRequest.newBuilder().setRole("none").build()),
                Rpc.of(AuthGrpc.getRoleGrantPermissionMethod(), AuthRoleGrantPermissionRequest.getDefaultInstance()),
                Rpc.of(AuthGrpc.getRoleRevokePermissionMethod(), AuthRoleRevokePermissionRequest.getDefaultInstance()),
                Rpc.of(
                        LockGrpc.getUnlockMethod(),
                        UnlockRequest.newBuilder().setKey(key).build()),
                Rpc.of(
                        LockGrpc.getLockMethod(),
                        LockRequest.newBuilder().setName(key).setLease(99).build()),
                Rpc.of(
                        ElectionGrpc.getLeaderMethod(),
                        LeaderRequest.newBuilder().setName(key).build()),
                Rpc.of(
                        ElectionGrpc.getCampaignMethod(),
                        CampaignRequest.newBuilder().setName(key).setLease(99).build()),
                Rpc.of(ElectionGrpc.getProclaimMethod(), ProclaimRequest.getDefaultInstance()),
                Rpc.of(
                        ElectionGrpc.getResignMethod(),
                        ResignRequest.newBuilder()
                                .setLeader(LeaderKey.newBuilder().setKey(key).setLease(99))
                                .build()));
    }

    /** Returns the calls that operate on a key range. */
    static List<Rpc> ofRange(Keys.Range range) {
        RangeRequest get = Requests.range(range.key(), range.end());
        return List.of(
                Rpc.of(KVGrpc.getRangeMethod(), get),
                Rpc.of(KVGrpc.getRangeStreamMethod(), get),
                Rpc.of(KVGrpc.getDeleteRangeMethod(), Requests.delete(range.key(), range.end())),
                Rpc.of(
                        KVGrpc.getTxnMethod(),
                        TxnRequest.newBuilder()
                                .addCompare(
                                        Compare.newBuilder().setKey(range.key()).setRangeEnd(range.end()))
                                .build()),
                Rpc.of(
                        KVGrpc.getTxnMethod(),
                        TxnRequest.newBuilder()
                                .addFailure(RequestOp.newBuilder().setRequestRange(get))
                                .build()));
    }

    /**
     * Returns calls for unauthorized callers only. If allowed, they would block forever, change the cluster or disable
     * auth. One is an alarm with an unknown action, which crashes etcd 3.7.3 when an administrator sends it.
     */
    static List<Rpc> refused() {
        return List.of(
                Rpc.of(
                        MaintenanceGrpc.getAlarmMethod(),
                        AlarmRequest.newBuilder().setActionValue(9).build()),
                Rpc.of(ClusterGrpc.getMemberAddMethod(), Requests.addMember("http://127.0.0.1:1", false)),
                Rpc.of(ClusterGrpc.getMemberAddMethod(), MemberAddRequest.getDefaultInstance()),
                Rpc.of(ClusterGrpc.getMemberRemoveMethod(), MemberRemoveRequest.getDefaultInstance()),
                Rpc.of(ClusterGrpc.getMemberUpdateMethod(), MemberUpdateRequest.getDefaultInstance()),
                Rpc.of(ClusterGrpc.getMemberPromoteMethod(), MemberPromoteRequest.getDefaultInstance()),
                Rpc.of(MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance()),
                Rpc.of(MaintenanceGrpc.getMoveLeaderMethod(), MoveLeaderRequest.getDefaultInstance()),
                Rpc.of(MaintenanceGrpc.getDowngradeMethod(), DowngradeRequest.getDefaultInstance()),
                Rpc.of(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance()),
                Rpc.of(
                        ElectionGrpc.getObserveMethod(),
                        LeaderRequest.newBuilder().setName(Keys.utf8("k")).build()));
    }
}
