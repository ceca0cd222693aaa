package io.metastore.server.internal.member.startup;

import io.metastore.internal.tls.PeerSecrets;
import io.metastore.raft.FatalHandler;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Connects a member to the server object that runs it.
 *
 * @param closing completes when the member must stop; exceptionally if it must also reject all input at once
 * @param meters the host application's registry, if it has set one
 * @param openTelemetry the host application's {@code OpenTelemetry}, if it has set one; that type may be absent
 * @param backup the snapshot file from which a new cluster starts, if any
 * @param peerSecrets the host application's, if it has set any
 */
public record HostHooks(
        FatalHandler fatal,
        Runnable onRemoved,
        CompletableFuture<Void> closing,
        InjectedFaults faults,
        @Nullable MeterRegistry meters,
        @Nullable Object openTelemetry,
        @Nullable Path backup,
        @Nullable PeerSecrets peerSecrets) {

    HostHooks withOnRemoved(Runnable other) {
        return new HostHooks(fatal, other, closing, faults, meters, openTelemetry, backup, peerSecrets);
    }
}
