package io.metastore.server.internal.services.grpc.admin;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.DowngradeInfo;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.DowngradeResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.replication.cluster.Rollback;
import io.metastore.storage.cluster.ClusterVersion;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Maintenance.Downgrade: validates, enables or cancels a cluster downgrade (etcd: v3_server.go,
 * Downgrade). A target such as {@code level-6} prepares a {@link Rollback} instead.
 */
public final class Downgrades {
    private final MemberStore members;
    private final Rollback rollback;
    private final ReadGate gate;
    private final BiFunction<Requester, Command, CompletableFuture<Outcome>> submit;
    private final Supplier<ResponseHeader> header;

    public Downgrades(
            MemberStore members,
            Rollback rollback,
            ReadGate gate,
            BiFunction<Requester, Command, CompletableFuture<Outcome>> submit,
            Supplier<ResponseHeader> header) {
        this.members = members;
        this.rollback = rollback;
        this.gate = gate;
        this.submit = submit;
        this.header = header;
    }

    /**
     * The downgrade state for the Status response.
     */
    DowngradeInfo info() {
        String target = members.downgradeTarget();
        return DowngradeInfo.newBuilder()
                .setEnabled(!target.isEmpty())
                .setTargetVersion(target)
                .build();
    }

    CompletableFuture<DowngradeResponse> answer(Requester requester, DowngradeRequest request) {
        OptionalInt level = Rollback.parse(request.getVersion());
        if (level.isPresent() && request.getAction() == DowngradeRequest.DowngradeAction.VALIDATE) {
            return rollback.validate(requester, level.getAsInt()).thenApply(valid -> response());
        }
        if (level.isPresent() && request.getAction() == DowngradeRequest.DowngradeAction.ENABLE) {
            return rollback.prepare(requester, level.getAsInt()).thenApply(ready -> response());
        }
        return switch (request.getAction()) {
            case VALIDATE -> validate(request.getVersion());
            case ENABLE ->
                ClusterVersion.parse(request.getVersion())
                        .map(target -> agree(requester, Optional.of(target)))
                        .orElseGet(() -> refused(EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT));
            case CANCEL ->
                agree(requester, Optional.empty())
                        .thenCompose(response -> rollback.cancel(requester).thenApply(done -> response));
            case UNRECOGNIZED -> refused(EtcdError.UNKNOWN_METHOD);
        };
    }

    private CompletableFuture<DowngradeResponse> validate(String version) {
        Optional<ClusterVersion> target = ClusterVersion.parse(version);
        if (target.isEmpty()) {
            return refused(EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT);
        }
        CompletableFuture<DowngradeResponse> result = new CompletableFuture<>();
        gate.linearizable(
                () -> members.refusalToDowngrade(target.get())
                        .ifPresentOrElse(
                                error -> result.completeExceptionally(new EtcdException(error)),
                                () -> result.complete(response())),
                result::completeExceptionally);
        return result;
    }

    private CompletableFuture<DowngradeResponse> agree(Requester requester, Optional<ClusterVersion> target) {
        return submit.apply(requester, new Command.SetDowngrade(target)).thenApply(outcome -> {
            if (outcome instanceof Outcome.Rejected rejected) {
                throw new EtcdException(rejected.error());
            }
            return response();
        });
    }

    private DowngradeResponse response() {
        return DowngradeResponse.newBuilder()
                .setHeader(header.get())
                .setVersion(ClusterVersion.parse(members.clusterVersion())
                        .map(ClusterVersion::brief)
                        .orElse(""))
                .build();
    }

    private static CompletableFuture<DowngradeResponse> refused(EtcdError error) {
        return CompletableFuture.failedFuture(new EtcdException(error));
    }
}
