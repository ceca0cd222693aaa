package io.metastore.server.internal.features.standby;

import io.grpc.stub.StreamObserver;
import io.metastore.api.standby.PromoteRequest;
import io.metastore.api.standby.PromoteResponse;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.api.standby.StandbyStatusRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.api.standby.UnfenceRequest;
import io.metastore.api.standby.UnfenceResponse;
import io.metastore.server.internal.services.grpc.wire.UnaryResponse;

/** The gRPC service metastore.standby.Standby. */
public final class StandbyService extends StandbyGrpc.StandbyImplBase {
    private final Standby standby;
    private final Unfencer unfencer;

    public StandbyService(Standby standby, Unfencer unfencer) {
        this.standby = standby;
        this.unfencer = unfencer;
    }

    @Override
    public void status(StandbyStatusRequest request, StreamObserver<StandbyStatusResponse> client) {
        var _ = standby.status().whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    /**
     * The promotion continues if the client disconnects. Stopping halfway could leave writes to the source cluster
     * blocked.
     */
    @Override
    public void promote(PromoteRequest request, StreamObserver<PromoteResponse> client) {
        var _ = standby.promote(request)
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    @Override
    public void unfence(UnfenceRequest request, StreamObserver<UnfenceResponse> client) {
        var _ = unfencer.lift()
                .thenApply(
                        lifted -> UnfenceResponse.newBuilder().setLifted(lifted).build())
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }
}
