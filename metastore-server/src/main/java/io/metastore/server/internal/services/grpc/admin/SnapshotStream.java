package io.metastore.server.internal.services.grpc.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.internal.remote.SnapshotDownload;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.internal.Refusal;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Maintenance.Snapshot call: streams the database file in chunks, then its SHA-256 as a final
 * chunk, with flow control (etcd: v3rpc/maintenance.go).
 * <p>Each step on the admin thread sends while the transport is ready, and the transport triggers
 * the next step. A stalled client therefore holds no thread, and no memory beyond the chunks
 * already produced.
 */
final class SnapshotStream {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStream.class);

    /**
     * Larger than etcd's 32 KiB to reduce per-chunk overhead. Every client accepts 4 MiB.
     */
    private static final int PART_BYTES = 256 << 10;
    /**
     * More chunks are produced when fewer bytes than this are queued in the transport.
     */
    private static final int READY_BYTES = 512 << 10;
    /**
     * Chunks produced at a time. Fewer need too many seeks; more keep the event loop from its other
     * clients for too long.
     */
    private static final int PARTS_PER_READY_CHECK = 2;
    /**
     * Chunks per step, after which other tasks can use the admin thread.
     */
    private static final int PARTS_PER_STEP = 32;

    /** The most that the transport queues for a client that does not read. */
    static final int QUEUED_BYTES = READY_BYTES + PARTS_PER_READY_CHECK * PART_BYTES;

    private final Supplier<Backup> source;
    private final String version;
    private final Executor admin;
    private final ServerCallStreamObserver<SnapshotResponse> client;
    private final boolean transportCopies;
    private final SnapshotDigest digest;

    // Owned by the running step.
    private @Nullable Backup backup;
    /**
     * The latest chunk. The array is reused; allocating each would cause a GC pause every 60 MB.
     */
    private byte[] blob = {};
    /**
     * Holds the next chunk while a helper still hashes the latest.
     */
    private byte[] spare = {};

    private long left;
    private long startedNanos;
    private boolean confirmed;

    // Guarded by this.
    private boolean stepping;
    private boolean finished;
    private boolean released;

    /**
     * @param version the storage schema version to report
     * @param digest a fresh digest for the whole database
     * @param transportCopies whether sending copies a message, so that its buffer can be reused
     */
    SnapshotStream(
            Supplier<Backup> source,
            String version,
            Executor admin,
            ServerCallStreamObserver<SnapshotResponse> client,
            SnapshotDigest digest,
            boolean transportCopies) {
        this.source = source;
        this.version = version;
        this.admin = admin;
        this.client = client;
        this.digest = digest;
        this.transportCopies = transportCopies;
    }

    /**
     * Call on the gRPC call's thread, before the first message.
     *
     * @param barrier completes when the state may be read, with whether it has all acknowledged writes
     */
    void start(CompletableFuture<Boolean> barrier) {
        synchronized (this) {
            stepping = true; // until the barrier is passed
        }
        client.setOnReadyThreshold(READY_BYTES);
        client.setOnReadyHandler(this::resumeSending);
        client.setOnCancelHandler(this::cancelled);
        var _ = barrier.whenComplete((current, failure) -> {
            if (failure != null) {
                end(GrpcErrors.statusOf(failure).asRuntimeException());
                return;
            }
            synchronized (this) {
                confirmed = current;
                stepping = false;
            }
            resumeSending();
        });
    }

    private void resumeSending() {
        synchronized (this) {
            if (stepping || finished) {
                return;
            }
            stepping = true;
        }
        try {
            admin.execute(this::step);
        } catch (RejectedExecutionException full) {
            end(Refusal.MAINTENANCE_QUEUE.refuse().exception());
        }
    }

    private void cancelled() {
        boolean isIdle;
        synchronized (this) {
            finished = true;
            isIdle = !stepping;
        }
        if (isIdle) {
            release();
        }
    }

    private void step() {
        try {
            Backup open = backup;
            if (open == null) {
                open = begin();
            }
            if (send(open)) {
                end(null);
                return;
            }
            open.pause();
        } catch (RuntimeException failure) {
            end(failure);
            return;
        }
        boolean isCancelled;
        synchronized (this) {
            stepping = false;
            isCancelled = finished;
        }
        if (isCancelled) {
            release();
        } else if (client.isReady()) {
            resumeSending(); // the transport became ready during this step, or the step yielded to other
            // tasks
        }
    }

    private Backup begin() {
        startedNanos = System.nanoTime();
        Backup opened = source.get();
        backup = opened;
        left = opened.totalBytes();
        LOG.info("sending database snapshot to client bytes={} storageVersion={}", left, version);
        return opened;
    }

    /**
     * Sends chunks while the transport is ready, and returns true when all are sent.
     */
    private boolean send(Backup open) {
        for (int part = 0; part < PARTS_PER_STEP && left > 0; part++) {
            boolean isFull = part % PARTS_PER_READY_CHECK == 0 && !client.isReady();
            if (isFull || client.isCancelled()) {
                return false;
            }
            int length = (int) Math.min(left, PART_BYTES);
            takeArray(length);
            int bytes = open.read(blob);
            if (bytes != length) {
                throw new IllegalStateException(
                        String.format(Locale.ROOT, "the snapshot is truncated: %d bytes are missing", left - bytes));
            }
            digest.update(blob);
            left -= bytes;
            if (!sendPart(UnsafeByteOperations.unsafeWrap(blob))) {
                cancelled();
                return false;
            }
        }
        return left == 0;
    }

    private void takeArray(int length) {
        if (digest.isBusy()) {
            byte[] hashed = blob;
            blob = spare;
            spare = hashed;
        }
        if (!transportCopies || blob.length != length) {
            blob = new byte[length];
        }
    }

    /**
     * Returns false if direct memory is exhausted, in which case gRPC has closed the call.
     */
    private boolean sendPart(ByteString blob) {
        try {
            client.onNext(response(blob));
            return true;
        } catch (OutOfMemoryError outOfDirectMemory) {
            LOG.warn("failed to send snapshot: {}", outOfDirectMemory.getMessage());
            return false;
        }
    }

    private SnapshotResponse response(ByteString blob) {
        return SnapshotResponse.newBuilder()
                .setRemainingBytes(left)
                .setBlob(blob)
                .setVersion(version)
                .build();
    }

    /**
     * @param failure null if only the checksum remains to be sent
     */
    private void end(@Nullable RuntimeException failure) {
        boolean isCancelled;
        synchronized (this) {
            isCancelled = finished;
            finished = true;
            stepping = false;
        }
        Backup sent = backup;
        long bytes = sent == null ? 0 : sent.totalBytes();
        release();
        if (isCancelled) {
            return;
        }
        if (failure != null) {
            LOG.warn("failed to send snapshot", failure);
            client.onError(GrpcErrors.statusOf(failure).asRuntimeException());
            return;
        }
        if (!sendPart(ByteString.copyFrom(digest.digest()))) {
            return;
        }
        if (confirmed) {
            client.onCompleted();
        } else {
            Metadata trailers = new Metadata();
            trailers.put(SnapshotDownload.UNCONFIRMED, "true");
            client.onError(Status.OK.asRuntimeException(trailers)); // an observer has no other way to send trailers
        }
        LOG.info(
                "successfully sent database snapshot to client bytes={} tookMillis={}",
                bytes,
                (System.nanoTime() - startedNanos) / 1_000_000);
    }

    private void release() {
        synchronized (this) {
            if (released) {
                return;
            }
            released = true;
        }
        Backup open = backup;
        if (open != null) {
            open.close();
        }
    }
}
