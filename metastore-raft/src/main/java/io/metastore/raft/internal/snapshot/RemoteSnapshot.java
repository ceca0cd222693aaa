package io.metastore.raft.internal.snapshot;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.LocalStorageOutter.LocalSnapshotPbMeta;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.rpc.RaftClientService;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.ByteString;
import io.metastore.raft.internal.io.Fsync;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that the leader holds open for this follower. Threads may copy different files at once, and any
 * thread may cancel.
 *
 * <p>Lost chunk requests are retried. Rejected ones are not: the leader has permanently closed the snapshot, because it
 * is sending a new one or has stepped down.
 */
public final class RemoteSnapshot {

    /** Size limit of the manifest and metadata files, which use about 50 bytes per file. */
    private static final int MAX_LIST_BYTES = 16 << 20;

    /** The JDK keeps a direct buffer of the size of a thread's largest write. */
    private static final int WRITE_BYTES = 128 << 10;
    /** Bounds the dirty pages of a file, and so the burst of I/O that its fsync causes. */
    private static final long BYTES_PER_FSYNC = 8 << 20;

    private static final int RESPONSE_TIMEOUT_MILLIS = 10_000;
    private static final long PAUSE_MILLIS = 100;
    /** Long enough for a broken connection to recover. */
    private static final long RETRY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** The leader did not supply a valid snapshot. The local disk is not the cause. */
    static class UnavailableException extends Exception {

        private static final long serialVersionUID = 1;

        UnavailableException(String detail) {
            super(detail);
        }
    }

    /** The leader's snapshot is corrupt. */
    static final class DamagedException extends UnavailableException {

        private static final long serialVersionUID = 1;

        DamagedException(String detail) {
            super(detail);
        }
    }

    private interface Sink {
        void write(long offset, ByteString chunk) throws IOException;
    }

    private record Reply(Status status, @Nullable GetFileResponse part) {}

    private static final Reply CANCELLED =
            new Reply(new Status(RaftError.ECANCELED, "snapshot transfer cancelled"), null);

    private final RaftClientService members;
    private final Endpoint leader;
    private final long reader;
    private final int partBytes;
    private final int maxRequests;
    private final ChunkWindow window;
    private final LongSupplier nanoTime;
    /** One queue per pending request, which receives its response and {@link #aborted}. */
    private final Set<BlockingQueue<Reply>> pending = ConcurrentHashMap.newKeySet();

    private final AtomicReference<@Nullable Reply> aborted = new AtomicReference<>();

    /**
     * @param uri the leader's snapshot URI: remote://leader/reader
     * @param maxRequests the most chunks in flight
     */
    public RemoteSnapshot(
            String uri, RaftClientService members, int partBytes, int maxRequests, LongSupplier nanoTime) {
        int slash = uri.lastIndexOf('/');
        leader = PeerId.parsePeer(uri.substring(Snapshot.REMOTE_SNAPSHOT_URI_SCHEME.length(), slash))
                .getEndpoint();
        reader = Long.parseLong(uri.substring(slash + 1));
        this.nanoTime = nanoTime;
        this.members = members;
        this.partBytes = partBytes;
        this.maxRequests = maxRequests;
        this.window = new ChunkWindow(maxRequests);
    }

    int maxRequests() {
        return maxRequests;
    }

    /** Cancels current and future reads. */
    void cancel() {
        abort(CANCELLED);
    }

    private void abort(Reply reason) {
        if (aborted.compareAndSet(null, reason)) {
            pending.forEach(replies -> replies.add(reason));
        }
    }

    SnapshotMeta meta(SnapshotManifest manifest) throws UnavailableException, InterruptedException {
        try {
            LocalSnapshotPbMeta listing = LocalSnapshotPbMeta.parseFrom(read(Snapshot.JRAFT_SNAPSHOT_META_FILE));
            if (!MetaChecksum.isIntact(listing, manifest)) {
                throw new DamagedException("%s is damaged at the leader".formatted(Snapshot.JRAFT_SNAPSHOT_META_FILE));
            }
            return listing.getMeta();
        } catch (IOException e) {
            throw new DamagedException(String.valueOf(e.getMessage()));
        }
    }

    SnapshotManifest manifest() throws UnavailableException, InterruptedException {
        try {
            return SnapshotManifest.parse(read(SnapshotManifest.FILE_NAME), SnapshotManifest.FILE_NAME);
        } catch (IOException e) {
            throw new DamagedException(String.valueOf(e.getMessage()));
        }
    }

    private byte[] read(String name) throws IOException, UnavailableException, InterruptedException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        read(name, 0, MAX_LIST_BYTES, (offset, chunk) -> chunk.writeTo(bytes));
        return bytes.toByteArray();
    }

    /** Downloads the part of a file that {@code target} lacks, verifies and fsyncs it. Returns the bytes reused. */
    long copy(String name, SnapshotManifest.Content expected, Path target)
            throws IOException, UnavailableException, InterruptedException {
        long reused = Files.exists(target) ? Files.size(target) : 0;
        while (!complete(name, expected, target)) {
            Files.delete(target);
            // Only a download from the first byte proves that the leader's copy is the corrupt one.
            if (reused == 0) {
                throw new DamagedException("%s is damaged at the leader".formatted(name));
            }
            reused = 0;
        }
        Fsync.force(target);
        return reused;
    }

    /** Appends the missing bytes and returns whether the whole file is as expected. */
    private boolean complete(String name, SnapshotManifest.Content expected, Path target)
            throws IOException, UnavailableException, InterruptedException {
        CRC32C crc = new CRC32C();
        try (FileChannel file = FileChannel.open(target, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            long length = Files.copy(target, new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
            if (length < expected.length()) {
                length = read(name, length, expected.length(), appendingTo(file, crc));
            }
            return expected.equals(new SnapshotManifest.Content(length, (int) crc.getValue()));
        }
    }

    private static Sink appendingTo(FileChannel file, CRC32C crc) {
        byte[] bytes = new byte[WRITE_BYTES];
        return (offset, chunk) -> {
            InputStream source = chunk.newInput();
            for (int length = source.read(bytes); length > 0; length = source.read(bytes)) {
                crc.update(bytes, 0, length);
                ByteBuffer buffer = ByteBuffer.wrap(bytes, 0, length);
                while (buffer.hasRemaining()) {
                    file.write(buffer);
                }
            }
            if (offset % BYTES_PER_FSYNC + chunk.size() >= BYTES_PER_FSYNC) {
                file.force(false);
            }
        };
    }

    /** Returns the file length. */
    private long read(String name, long from, long maxBytes, Sink target)
            throws IOException, UnavailableException, InterruptedException {
        long offset = from;
        GetFileResponse part;
        do {
            part = part(name, offset);
            long end = offset + part.getData().size();
            if (end > maxBytes || (part.getData().isEmpty() && !part.getEof())) {
                throw new DamagedException(
                        String.format(Locale.ROOT, "%s does not end within %d bytes", name, maxBytes));
            }
            target.write(offset, part.getData());
            offset = end;
        } while (!part.getEof());
        return offset;
    }

    private GetFileResponse part(String name, long offset) throws UnavailableException, InterruptedException {
        GetFileRequest request = GetFileRequest.newBuilder()
                .setReaderId(reader)
                .setFilename(name)
                .setOffset(offset)
                .setCount(partBytes)
                .setReadPartly(true)
                .build();
        BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
        window.acquire();
        long start = nanoTime.getAsLong();
        boolean full = false;
        try {
            pending.add(replies);
            GetFileResponse part = requestWithRetries(request, replies);
            full = part.getData().size() >= partBytes;
            return part;
        } finally {
            pending.remove(replies);
            window.release(nanoTime.getAsLong() - start, full);
        }
    }

    private GetFileResponse requestWithRetries(GetFileRequest request, BlockingQueue<Reply> replies)
            throws UnavailableException, InterruptedException {
        long firstAttemptNanos = nanoTime.getAsLong();
        Reply end = aborted.get();
        while (end == null) {
            long sent = nanoTime.getAsLong();
            requestChunk(
                    request.toBuilder()
                            .setCount(Math.min(partBytes, window.chunkBytes()))
                            .build(),
                    replies);
            Reply reply = replies.take();
            window.received(reply.part == null ? 0 : reply.part.getData().size(), nanoTime.getAsLong() - sent);
            if (reply.part != null) {
                return reply.part;
            }
            boolean again = isLost(reply.status) && nanoTime.getAsLong() - firstAttemptNanos < RETRY_TIMEOUT_NANOS;
            end = again ? replies.poll(PAUSE_MILLIS, TimeUnit.MILLISECONDS) : reply;
        }
        abort(end);
        throw new UnavailableException("%s: %s".formatted(request.getFilename(), end.status));
    }

    private void requestChunk(GetFileRequest request, BlockingQueue<Reply> replies) {
        var _ = members.getFile(
                leader, request, RESPONSE_TIMEOUT_MILLIS, new RpcResponseClosureAdapter<GetFileResponse>() {
                    @Override
                    public void run(Status status) {
                        replies.add(new Reply(status, getResponse()));
                    }
                });
    }

    /** Whether the request may not have reached the leader. */
    private static boolean isLost(Status status) {
        return status.getCode() == RaftError.EINTERNAL.getNumber()
                || status.getCode() == RaftError.ETIMEDOUT.getNumber();
    }
}
