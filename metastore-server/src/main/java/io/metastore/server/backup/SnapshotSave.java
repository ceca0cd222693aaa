package io.metastore.server.backup;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.server.config.HostPort;
import io.metastore.server.data.DataDirectory;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Iterator;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Saves a snapshot of a running MetaStore or etcd member to an owner-only file (etcd:
 * client/v3/snapshot/v3_snapshot.go). The file is renamed into place after fsync and checksum
 * verification.
 */
final class SnapshotSave {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final long LOGIN_SECONDS = 20;
    /** A member that has sent nothing for so long is pinged, and given up 20 s later: a machine that is gone closes no connection. */
    private static final long SILENT_SECONDS = 30;

    private final Source source;
    private final Progress progress;

    /**
     * Where the member is, and who asks; what is empty was not given.
     *
     * @param endpoint client URL, or host and port: by TLS then if its files are named, as etcdctl has it
     * @param authorities file with those who may have signed the member's certificate; else the system's
     * @param certificate file with this client's
     * @param key file with the key of that
     */
    record Source(String endpoint, String user, String password, String authorities, String certificate, String key) {}

    SnapshotSave(Source source, Progress progress) {
        this.source = source;
        this.progress = progress;
    }

    /**
     * Does it, in the place of a file that is there.
     *
     * @return the version whose storage the database has; empty of an etcd before 3.6
     * @throws IOException if it cannot be had whole; nothing is left behind then. Or if its directory cannot be synced
     */
    String to(Path file) throws IOException {
        Path part = file.resolveSibling(file.getFileName() + ".part");
        ManagedChannel channel = connect();
        try {
            Files.deleteIfExists(part); // of a save that was cut short
            String version = fetch(MaintenanceGrpc.newBlockingStub(asUser(channel)), part);
            SnapshotChecksum.check(part, progress);
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            syncName(file);
            return version;
        } catch (StatusRuntimeException refusal) {
            throw new IOException(reasonOf(refusal.getStatus()), refusal);
        } finally {
            progress.end();
            channel.shutdownNow();
            Files.deleteIfExists(part);
        }
    }

    private static void syncName(Path file) throws IOException {
        Path directory = file.toAbsolutePath().resolveSibling(".");
        try {
            if (Files.isReadable(directory)) { // one that may only be written to cannot be opened
                DataDirectory.force(directory);
            }
        } catch (IOException failure) {
            throw new IOException(
                    "%s is complete, but may not survive a power failure: %s".formatted(file, failure), failure);
        }
    }

    private String fetch(MaintenanceGrpc.MaintenanceBlockingStub member, Path part) throws IOException {
        String version = "";
        long size = 0;
        try (FileChannel file = FileChannel.open(
                part,
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
            Iterator<SnapshotResponse> parts = member.snapshot(SnapshotRequest.getDefaultInstance());
            while (parts.hasNext()) {
                SnapshotResponse next = parts.next();
                if (size == 0) {
                    version = next.getVersion();
                    progress.begin(
                            "saving", next.getRemainingBytes() + next.getBlob().size());
                }
                ByteBuffer bytes = next.getBlob().asReadOnlyByteBuffer();
                while (bytes.hasRemaining()) {
                    file.write(bytes);
                }
                size += next.getBlob().size();
                progress.at(size);
            }
            if (!SnapshotChecksum.isIn(size)) {
                throw new IOException(String.format(Locale.ROOT, "sha256 checksum not found [bytes: %d]", size));
            }
            file.force(true);
        }
        return version;
    }

    private ManagedChannel connect() throws IOException {
        URI url;
        try {
            String scheme =
                    source.authorities().isEmpty() && source.certificate().isEmpty() ? "http://" : "https://";
            url = new URI(source.endpoint().contains("://") ? source.endpoint() : scheme + source.endpoint());
        } catch (URISyntaxException malformed) {
            throw new IOException("invalid client URL: " + source.endpoint(), malformed);
        }
        HostPort address =
                HostPort.of(url).orElseThrow(() -> new IOException("invalid client URL: " + source.endpoint()));
        NettyChannelBuilder channel = NettyChannelBuilder.forAddress(address.host(), address.port())
                .disableRetry()
                .keepAliveTime(SILENT_SECONDS, TimeUnit.SECONDS);
        return "https".equals(url.getScheme())
                ? channel.useTransportSecurity().sslContext(tls()).build()
                : channel.usePlaintext().build();
    }

    private SslContext tls() throws IOException {
        try {
            SslContextBuilder tls = GrpcSslContexts.forClient();
            if (!source.authorities().isEmpty()) {
                tls.trustManager(new File(source.authorities()));
            }
            if (!source.certificate().isEmpty()) {
                tls.keyManager(new File(source.certificate()), new File(source.key()));
            }
            return tls.build();
        } catch (IllegalArgumentException unusable) {
            throw new IOException("--cacert, --cert or --key: " + unusable.getMessage(), unusable);
        }
    }

    private Channel asUser(ManagedChannel channel) {
        if (source.user().isEmpty()) {
            return channel;
        }
        AuthenticateRequest login = AuthenticateRequest.newBuilder()
                .setName(source.user())
                .setPassword(source.password())
                .build();
        Metadata headers = new Metadata();
        try {
            headers.put(
                    TOKEN,
                    AuthGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(LOGIN_SECONDS, TimeUnit.SECONDS)
                            .authenticate(login)
                            .getToken());
        } catch (StatusRuntimeException refusal) {
            if (EtcdError.AUTH_NOT_ENABLED.text().equals(refusal.getStatus().getDescription())) {
                return channel; // as etcd's clients take it
            }
            throw refusal;
        }
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** Of a connection that does not come about the library tells the cause apart. */
    private String reasonOf(Status status) {
        String reason = status.getDescription() == null ? status.getCode().toString() : status.getDescription();
        return status.getCause() == null
                ? reason
                : "%s: %s: %s"
                        .formatted(source.endpoint(), reason, status.getCause().getMessage());
    }
}
