package io.metastore.internal.remote;

import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.internal.remote.CallException.Stage;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Saves a member's snapshot in etcd's format: the database, followed by its SHA-256. */
public final class SnapshotDownload {
    private final Invoker invoker;
    /** Holds at most one chunk, and the final status. */
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    private SnapshotDownload(Invoker invoker) {
        this.invoker = invoker;
    }

    /**
     * Blocks until an owner-only, verified and fsynced file has replaced {@code file}. The timeout applies to each chunk.
     *
     * @throws CallException if the member fails or rejects the call
     */
    public static void save(Invoker invoker, Path file) throws IOException, InterruptedException {
        if (Files.isDirectory(file)) {
            throw new IOException(file + " is a directory");
        }
        Path directory = requireNonNull(file.toAbsolutePath().getParent());
        Path partial = Files.createTempFile(directory, "snapshot", ".part");
        try {
            try (FileOutputStream out = new FileOutputStream(partial.toFile())) {
                new SnapshotDownload(invoker).fetch(out);
                out.getFD().sync();
            }
            Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
        // Windows cannot open a directory.
        if (directory.getFileSystem().supportedFileAttributeViews().contains("posix") && Files.isReadable(directory)) {
            try (FileChannel entries = FileChannel.open(directory)) {
                entries.force(true);
            }
        }
    }

    private void fetch(OutputStream out) throws IOException, InterruptedException {
        String token;
        try {
            // Waits for a connection and renews an expired token.
            invoker.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                    .get();
            token = invoker.token().get();
        } catch (ExecutionException failed) {
            throw CallException.from(requireNonNull(failed.getCause()));
        }
        Route route = invoker.router().route();
        ClientCall<SnapshotRequest, SnapshotResponse> call =
                route.channel().newCall(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(SnapshotResponse chunk) {
                        route.onResponse();
                        received.add(chunk.getBlob());
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        received.add(status);
                    }
                },
                Headers.of(token, false));
        try {
            call.sendMessage(SnapshotRequest.getDefaultInstance());
            call.halfClose();
            copy(call, out);
        } finally {
            call.cancel("download finished", null);
        }
    }

    private void copy(ClientCall<?, ?> call, OutputStream out) throws IOException, InterruptedException {
        Hasher digest = Hashing.sha256().newHasher();
        ByteString last = ByteString.EMPTY;
        for (ByteString chunk = next(call); chunk != null; chunk = next(call)) {
            digest.putBytes(last.asReadOnlyByteBuffer());
            chunk.writeTo(out);
            last = chunk;
        }
        if (!last.equals(ByteString.copyFrom(digest.hash().asBytes()))) {
            throw new IOException("the snapshot does not match its checksum");
        }
    }

    private @Nullable ByteString next(ClientCall<?, ?> call) throws InterruptedException {
        call.request(1);
        Object next = received.poll(TimeUnit.NANOSECONDS.convert(invoker.timeout()), TimeUnit.NANOSECONDS);
        if (next == null) {
            throw CallException.unavailable(invoker.timeoutMessage(), Stage.SENT);
        }
        if (next instanceof Status status && !status.isOk()) {
            throw new CallException(status, Stage.SENT);
        }
        return next instanceof ByteString chunk ? chunk : null;
    }
}
