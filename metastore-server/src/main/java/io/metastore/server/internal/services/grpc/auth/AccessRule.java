package io.metastore.server.internal.services.grpc.auth;

import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.standby.StandbyGrpc;
import java.util.HashMap;
import java.util.Map;

/**
 * What each method requires of its caller. A method without a rule is not served.
 * <p>Rules that depend only on the method are enforced before its service sees the call ({@link
 * AccessCheck}). The service enforces rules that depend on the request, with the same checks as at
 * apply time.
 */
public enum AccessRule {
    /** Anybody, even with an invalid token: this is where clients log in. */
    OPEN,
    /** Anybody, but a token, if there is one, must be valid. */
    NO_BAD_TOKEN,
    /** Any authenticated caller, even a certificate that names no user, as a monitor's may. */
    USER,
    /** Any user that exists. */
    EXISTING_USER,
    /**
     * Any authenticated user. The service checks this, because in etcd other errors take
     * precedence.
     */
    USER_OF_VALID,
    /** The root role. */
    ADMIN,
    /** Any user may read alarms; changing them takes the root role, which the service checks. */
    ALARM,
    /** Permission on the keys in the request, or on those attached to its lease; the service checks. */
    KEYS,
    /**
     * The root role, or a user who queries their own account; the service checks.
     */
    SELF,
    /** The root role, which the service checks after it has validated the request. */
    ADMIN_OF_VALID,
    /**
     * No check of its own: the service makes calls on the caller's behalf, and those are checked.
     */
    INNER_CALLS;

    private static final Map<String, AccessRule> BY_METHOD = new HashMap<>();

    static {
        KEYS.is(
                KVGrpc.getRangeMethod(),
                KVGrpc.getRangeStreamMethod(),
                KVGrpc.getPutMethod(),
                KVGrpc.getDeleteRangeMethod(),
                KVGrpc.getTxnMethod(),
                WatchGrpc.getWatchMethod(),
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseGrpc.getLeaseLeasesMethod());
        // Revoking a lease and listing its keys also take permission on those keys, which the service checks.
        EXISTING_USER.is(LeaseGrpc.getLeaseRevokeMethod(), LeaseGrpc.getLeaseTimeToLiveMethod());
        USER.is(MaintenanceGrpc.getStatusMethod());
        USER_OF_VALID.is(LeaseGrpc.getLeaseGrantMethod(), ClusterGrpc.getMemberListMethod());
        USER.is(StandbyGrpc.getStatusMethod());
        ADMIN.is(StandbyGrpc.getPromoteMethod(), StandbyGrpc.getUnfenceMethod());
        ALARM.is(MaintenanceGrpc.getAlarmMethod());
        ADMIN.is(
                KVGrpc.getCompactMethod(),
                ClusterGrpc.getMemberRemoveMethod(),
                ClusterGrpc.getMemberUpdateMethod(),
                ClusterGrpc.getMemberPromoteMethod(),
                MaintenanceGrpc.getDefragmentMethod(),
                MaintenanceGrpc.getHashMethod(),
                MaintenanceGrpc.getHashKVMethod(),
                MaintenanceGrpc.getSnapshotMethod(),
                MaintenanceGrpc.getMoveLeaderMethod(),
                MaintenanceGrpc.getDowngradeMethod());
        ADMIN_OF_VALID.is(
                ClusterGrpc.getMemberAddMethod(),
                AuthGrpc.getAuthEnableMethod(),
                AuthGrpc.getAuthDisableMethod(),
                AuthGrpc.getUserAddMethod(),
                AuthGrpc.getUserDeleteMethod(),
                AuthGrpc.getUserChangePasswordMethod(),
                AuthGrpc.getUserGrantRoleMethod(),
                AuthGrpc.getUserRevokeRoleMethod(),
                AuthGrpc.getUserListMethod(),
                AuthGrpc.getRoleAddMethod(),
                AuthGrpc.getRoleDeleteMethod(),
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthGrpc.getRoleRevokePermissionMethod(),
                AuthGrpc.getRoleListMethod());
        SELF.is(AuthGrpc.getUserGetMethod(), AuthGrpc.getRoleGetMethod());
        NO_BAD_TOKEN.is(AuthGrpc.getAuthStatusMethod());
        OPEN.is(
                AuthGrpc.getAuthenticateMethod(),
                HealthGrpc.getCheckMethod(),
                HealthGrpc.getWatchMethod(),
                ServerReflectionGrpc.getServerReflectionInfoMethod());
        INNER_CALLS.is(
                LockGrpc.getLockMethod(),
                LockGrpc.getUnlockMethod(),
                ElectionGrpc.getCampaignMethod(),
                ElectionGrpc.getProclaimMethod(),
                ElectionGrpc.getLeaderMethod(),
                ElectionGrpc.getObserveMethod(),
                ElectionGrpc.getResignMethod());
    }

    private void is(MethodDescriptor<?, ?>... methods) {
        for (MethodDescriptor<?, ?> method : methods) {
            if (BY_METHOD.put(method.getFullMethodName(), this) != null) {
                throw new AssertionError("two rules for " + method.getFullMethodName());
            }
        }
    }

    /**
     * The rule of a method.
     *
     * @throws IllegalStateException if it has none
     */
    public static AccessRule of(String fullMethodName) {
        AccessRule rule = BY_METHOD.get(fullMethodName);
        if (rule == null) {
            throw new IllegalStateException("no access rule for " + fullMethodName);
        }
        return rule;
    }
}
