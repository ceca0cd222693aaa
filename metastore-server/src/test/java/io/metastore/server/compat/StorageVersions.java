package io.metastore.server.compat;

import io.grpc.ManagedChannel;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.TestClient;
import java.time.Duration;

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
                        () -> TestClient.of(channel)
                                .within(TIMEOUT)
                                .waitingForReady()
                                .status()
                                .getStorageVersion()
                                .equals(version));
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
