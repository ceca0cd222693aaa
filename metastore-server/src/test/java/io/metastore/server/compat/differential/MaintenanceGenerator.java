package io.metastore.server.compat.differential;

import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.server.process.Requests;
import java.util.Random;

/** Generates random Cluster and Maintenance requests. */
final class MaintenanceGenerator {
    private static final String[] VERSIONS = {"3.6", "3.6.0", "3.5.0", "3.7", "4", ""};

    private final Random random;
    private final KvGenerator kv;

    MaintenanceGenerator(Random random, KvGenerator kv) {
        this.random = random;
        this.kv = kv;
    }

    Rpc next(InferredState state) {
        return switch (random.nextInt(14)) {
            case 0, 1, 2, 3, 4 -> Rpc.of(MaintenanceGrpc.getHashKVMethod(), hashKv(state));
            case 5 -> Rpc.of(MaintenanceGrpc.getHashMethod(), HashRequest.getDefaultInstance());
            case 6, 7 -> Rpc.of(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            case 8 ->
                Rpc.of(
                        ClusterGrpc.getMemberListMethod(),
                        MemberListRequest.newBuilder()
                                .setLinearizable(random.nextBoolean())
                                .build());
            case 9 -> Rpc.of(MaintenanceGrpc.getAlarmMethod(), alarm(AlarmAction.GET));
            case 10 -> Rpc.of(MaintenanceGrpc.getAlarmMethod(), alarm(AlarmAction.DEACTIVATE));
            case 11 -> Rpc.of(MaintenanceGrpc.getDowngradeMethod(), downgrade());
            case 12 -> member();
            default ->
                Rpc.of(
                        HealthGrpc.getCheckMethod(),
                        HealthCheckRequest.newBuilder()
                                .setService(random.nextInt(3) == 0 ? "other" : "")
                                .build());
        };
    }

    private HashKVRequest hashKv(InferredState state) {
        var compactions = state.compactions();
        long revision = !compactions.isEmpty() && random.nextInt(4) == 0
                ? compactions.get(compactions.size() - 1 - random.nextInt(Math.min(12, compactions.size())))
                : kv.revision(state);
        return HashKVRequest.newBuilder().setRevision(revision).build();
    }

    /** Returns a request that only validates a downgrade. */
    private DowngradeRequest downgrade() {
        return DowngradeRequest.newBuilder()
                .setAction(DowngradeRequest.DowngradeAction.VALIDATE)
                .setVersion(VERSIONS[random.nextInt(VERSIONS.length)])
                .build();
    }

    /** Returns a membership request that leaves the cluster unchanged. */
    private Rpc member() {
        long unknownMemberId = 1 + random.nextInt(9);
        return switch (random.nextInt(5)) {
            case 0 -> Rpc.of(ClusterGrpc.getMemberAddMethod(), Requests.addMember("none", false));
            case 1 ->
                Rpc.of(
                        ClusterGrpc.getMemberRemoveMethod(),
                        MemberRemoveRequest.newBuilder().setID(unknownMemberId).build());
            case 2 ->
                Rpc.of(
                        ClusterGrpc.getMemberPromoteMethod(),
                        MemberPromoteRequest.newBuilder().setID(unknownMemberId).build());
            case 3 ->
                Rpc.of(
                        ClusterGrpc.getMemberUpdateMethod(),
                        Requests.updateMember(unknownMemberId, "http://127.0.0.1:1"));
            default ->
                Rpc.of(
                        MaintenanceGrpc.getMoveLeaderMethod(),
                        MoveLeaderRequest.newBuilder()
                                .setTargetID(unknownMemberId)
                                .build());
        };
    }

    AlarmRequest alarm(AlarmAction action) {
        return AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(random.nextInt(3))
                .setAlarmValue(
                        switch (random.nextInt(8)) {
                            case 0 -> AlarmType.NONE_VALUE;
                            case 1, 2 -> AlarmType.CORRUPT_VALUE;
                            default -> AlarmType.NOSPACE_VALUE;
                        })
                .build();
    }
}
