package io.metastore.server.internal.features.standby;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.health.v1.HealthGrpc;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.server.internal.features.standby.following.Seed;
import io.metastore.storage.state.StateMachine;
import java.util.Set;

/**
 * Rejects calls until a standby has completed its initial copy of the source cluster. Until then keys are missing, and
 * so may be the users that protect the cluster.
 */
public final class SeedGuard implements ServerInterceptor {
    private static final Set<String> SERVED = Set.of(
            StandbyGrpc.getStatusMethod().getFullMethodName(),
            MaintenanceGrpc.getStatusMethod().getFullMethodName(),
            ClusterGrpc.getMemberListMethod().getFullMethodName(),
            AuthGrpc.getAuthenticateMethod().getFullMethodName(),
            HealthGrpc.getCheckMethod().getFullMethodName());

    private final StateMachine state;

    public SeedGuard(StateMachine state) {
        this.state = state;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (!Seed.isIncomplete(state) || isServed(call.getMethodDescriptor().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        call.close(EtcdError.STANDBY_NOT_SEEDED.status(), new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /**
     * Whether a call is allowed during the copy. Alarm calls are, because a copy that ran out of space continues only
     * after NOSPACE is disarmed.
     */
    private boolean isServed(String method) {
        return SERVED.contains(method)
                || (state.alarms().anyActive()
                        && method.equals(MaintenanceGrpc.getAlarmMethod().getFullMethodName()));
    }
}
