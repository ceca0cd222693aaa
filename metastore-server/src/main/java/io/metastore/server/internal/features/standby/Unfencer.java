package io.metastore.server.internal.features.standby;

import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Credentials;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.util.concurrent.CompletableFuture;

/** Lifts a standby's fence on this cluster, even if it is sealed. Thread-safe. */
public final class Unfencer {
    private final Replica replica;
    private final Access access;

    public Unfencer(Replica replica, Access access) {
        this.replica = replica;
        this.access = access;
    }

    /** Acts for the current call. Completes with false if there is no fence. */
    CompletableFuture<Boolean> lift() {
        Credentials caller = Credentials.current();
        Requester requester = Requester.current();
        return ReadGate.passed(replica.raft().reads()).thenCompose(current -> {
            CompletableFuture<?>[] disarmed = FenceStatus.alarmIds(replica.state()).stream()
                    .map(id -> replica.proposer()
                            .submitFor(requester, access.asked(caller, disarm(id)))
                            .thenApply(Outcome::orThrow))
                    .toArray(CompletableFuture<?>[]::new);
            return CompletableFuture.allOf(disarmed).thenApply(done -> disarmed.length > 0);
        });
    }

    private static Command disarm(long alarmId) {
        return new Command.Alarm(AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(alarmId)
                .build());
    }
}
