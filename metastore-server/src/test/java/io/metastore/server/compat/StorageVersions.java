package io.metastore.server.compat;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Waits for the storage version, which etcd updates in the background. */
public final class StorageVersions {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private StorageVersions() {}

    /** A new etcd can report 3.5.0 for four seconds after it is ready, so call this before comparing its responses. */
    public static void awaitCurrent(ProcessMember... members) {
        await("3.7.0", members);
    }

    public static void await(String version, ProcessMember... members) {
        for (ProcessMember member : members) {
            ManagedChannel channel = member.channel();
            try {
                Eventually.await(
                        TIMEOUT,
                        () -> "%s has storage version %s".formatted(member.endpoint(), version),
                        () -> MaintenanceGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                                .withWaitForReady()
                                .status(StatusRequest.getDefaultInstance())
                                .getStorageVersion()
                                .equals(version));
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
