package io.metastore.internal.remote;

import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.storage.internal.AtomicFile;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Saves a member's snapshot in etcd's format: the database, followed by its SHA-256. */
public final class SnapshotDownload {
    public static final String PARTIAL_SUFFIX = ".part";

    /** The trailer of a snapshot whose member had no leader. */
    public static final Metadata.Key<String> UNCONFIRMED =
            Metadata.Key.of("metastore-unconfirmed", Metadata.ASCII_STRING_MARSHALLER);

    public static final String UNCONFIRMED_WARNING =
            "the member has no leader, so the snapshot lacks any writes that other members have acknowledged without it";

    /** For this call, etcd 3.5 returns its internal auth errors. */
    private static final Map<String, EtcdError> INTERNAL_ERRORS = Map.of(
            "auth: invalid auth token", EtcdError.INVALID_AUTH_TOKEN,
            "auth: revision in header is old", EtcdError.AUTH_OLD_REVISION,
            "auth: user name is empty", EtcdError.USER_EMPTY,
            "auth: permission denied", EtcdError.PERMISSION_DENIED);

    private final Route route;
    private final Duration maxSilence;
    private final Consumer<SnapshotResponse> onChunk;
    /** Holds at most one chunk, and the final status. */
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    private volatile boolean unconfirmed;

    private SnapshotDownload(Route route, Duration maxSilence, Consumer<SnapshotResponse> onChunk) {
        this.route = route;
        this.maxSilence = maxSilence;
        this.onChunk = onChunk;
    }

    /**
     * Blocks until an owner-only, verified and fsynced file has replaced {@code file}. The timeout applies to each chunk.
     *
     * @return false if the member reports that no quorum has confirmed its state. Such a snapshot replaces no file
     * @throws CallException if the member fails or rejects the call
     */
    public static boolean save(Invoker invoker, Path file) throws IOException, InterruptedException {
        return save(invoker, file, invoker.timeout(), chunk -> {});
    }

    /** Waits up to {@code maxSilence} for each chunk, and passes it to {@code onChunk} once it is written. */
    public static boolean save(Invoker invoker, Path file, Duration maxSilence, Consumer<SnapshotResponse> onChunk)
            throws IOException, InterruptedException {
        if (Files.isDirectory(file)) {
            throw new IOException(file + " is a directory");
        }
        Path directory = requireNonNull(file.toAbsolutePath().getParent());
        Path partial = Files.createTempFile(directory, file.getFileName() + ".", PARTIAL_SUFFIX);
        boolean confirmed;
        try (AtomicFile out = new AtomicFile(file, partial)) {
            confirmed = BlockingCall.invokeLong(invoker, (route, channel) -> {
                OutputStream content = Channels.newOutputStream(out.channel().truncate(0));
                return new SnapshotDownload(route, maxSilence, onChunk).fetch(channel, content);
            });
            if (!confirmed && Files.exists(file) && Files.size(file) > 0) {
                throw new IOException(
                        file + " was not replaced: " + UNCONFIRMED_WARNING + ". To keep it, save it under a new name");
            }
            out.rename();
        } catch (ClosedByInterruptException stopped) {
            throw new InterruptedException(stopped.toString());
        }
        if (Files.isReadable(directory)) {
            try {
                Fsync.force(directory);
            } catch (IOException failure) {
                throw new IOException(file + " is complete, but may not survive a power failure: " + failure, failure);
            }
        }
        return confirmed;
    }

    private boolean fetch(Channel channel, OutputStream out) throws IOException, InterruptedException {
        ClientCall<SnapshotRequest, SnapshotResponse> call =
                channel.newCall(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(SnapshotResponse chunk) {
                        route.onResponse();
                        received.add(chunk);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        unconfirmed = trailers.containsKey(UNCONFIRMED);
                        received.add(status);
                    }
                },
                new Metadata());
        try {
            call.sendMessage(SnapshotRequest.getDefaultInstance());
            call.halfClose();
            copy(call, out);
            return !unconfirmed;
        } finally {
            call.cancel("download finished", null);
        }
    }

    private void copy(ClientCall<?, ?> call, OutputStream out) throws IOException, InterruptedException {
        Hasher digest = Hashing.sha256().newHasher();
        ByteString last = ByteString.EMPTY;
        for (SnapshotResponse chunk = next(call); chunk != null; chunk = next(call)) {
            digest.putBytes(last.asReadOnlyByteBuffer());
            last = chunk.getBlob();
            last.writeTo(out);
            onChunk.accept(chunk);
        }
        if (!last.equals(ByteString.copyFrom(digest.hash().asBytes()))) {
            throw new IOException("the snapshot does not match its checksum");
        }
    }

    private @Nullable SnapshotResponse next(ClientCall<?, ?> call) throws InterruptedException {
        call.request(1);
        Object next = received.poll(TimeUnit.NANOSECONDS.convert(maxSilence), TimeUnit.NANOSECONDS);
        if (next == null) {
            throw CallException.unavailable("no response within " + maxSilence.toMillis() + " ms", Stage.SENT);
        }
        if (next instanceof Status status && !status.isOk()) {
            throw new CallException(withUsualText(status), Stage.SENT);
        }
        return next instanceof SnapshotResponse chunk ? chunk : null;
    }

    private static Status withUsualText(Status status) {
        EtcdError error = INTERNAL_ERRORS.get(String.valueOf(status.getDescription()));
        return error == null ? status : status.withDescription(error.text());
    }
}
