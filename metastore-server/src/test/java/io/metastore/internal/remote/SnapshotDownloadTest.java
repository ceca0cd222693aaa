package io.metastore.internal.remote;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class SnapshotDownloadTest {
    private static final byte[] DATABASE = "database".getBytes(UTF_8);

    @TempDir
    Path directory;

    /** etcd 3.5 returns the second text from this call. */
    @ParameterizedTest
    @ValueSource(strings = {"etcdserver: invalid auth token", "auth: invalid auth token"})
    void logsInAgainIfTheTokenHasExpired(String error) throws Exception {
        save(new Member(error, Hashing.sha256().hashBytes(DATABASE).asBytes()));

        assertThat(Files.readAllBytes(directory.resolve("saved.db")))
                .startsWith(DATABASE)
                .hasSize(DATABASE.length + 32);
    }

    @Test
    void corruptDownloadLeavesNoFile() {
        assertThatThrownBy(() -> save(new Member(EtcdError.INVALID_AUTH_TOKEN.text(), new byte[32])))
                .hasMessageContaining("checksum");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void unconfirmedSnapshotCreatesAFileButReplacesNone() throws Exception {
        Member member = new Member(
                EtcdError.INVALID_AUTH_TOKEN.text(),
                Hashing.sha256().hashBytes(DATABASE).asBytes());
        member.trailers.put(SnapshotDownload.UNCONFIRMED, "true");
        Path file = directory.resolve("saved.db");
        save(member);
        assertThat(file).hasSize(DATABASE.length + 32);
        Files.writeString(file, "newer");

        assertThatThrownBy(() -> save(member)).hasMessageContaining("was not replaced");

        assertThat(file).hasContent("newer");
        assertThat(directory.toFile().list()).hasSize(1);
    }

    private void save(Member member) throws Exception {
        String name = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(name)
                .addService(AuthGrpc.bindService(member))
                .addService(MaintenanceGrpc.bindService(member))
                .build()
                .start();
        ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
        try (CallTimer timer = new CallTimer(Thread::new)) {
            Invoker invoker =
                    new Invoker(() -> () -> channel, timer, new Login("root", "password"), Duration.ofSeconds(30));
            SnapshotDownload.save(invoker, directory.resolve("saved.db"));
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    /** Rejects snapshots until the second login. */
    private static final class Member implements AuthGrpc.AsyncService, MaintenanceGrpc.AsyncService {
        private final AtomicInteger logins = new AtomicInteger();
        private final Metadata trailers = new Metadata();
        private final String error;
        private final byte[] checksum;

        Member(String error, byte[] checksum) {
            this.error = error;
            this.checksum = checksum;
        }

        @Override
        public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> response) {
            response.onNext(AuthenticateResponse.newBuilder()
                    .setToken("token" + logins.incrementAndGet())
                    .build());
            response.onCompleted();
        }

        @Override
        public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> response) {
            if (logins.get() < 2) {
                response.onError(Status.UNKNOWN.withDescription(error).asException());
                return;
            }
            for (byte[] blob : List.of(DATABASE, checksum)) {
                response.onNext(SnapshotResponse.newBuilder()
                        .setBlob(ByteString.copyFrom(blob))
                        .build());
            }
            response.onError(Status.OK.asException(trailers)); // an observer has no other way to send trailers
        }
    }
}
