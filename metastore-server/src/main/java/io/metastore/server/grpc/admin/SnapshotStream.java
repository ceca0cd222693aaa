package io.metastore.server.grpc.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.server.grpc.wire.GrpcErrors;
import io.metastore.storage.backup.Backup;
import java.util.Locale;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of Maintenance.Snapshot: the database file in parts, then the SHA-256 of it as a part of its own, no faster than the
 * client takes them (etcd: v3rpc/maintenance.go).
 *
 * <p>A step on the admin thread sends what the transport has room for and ends; the transport asks for the next. So a client that
 * does not read holds neither the thread nor memory, but for what has been made for it already.
 */
final class SnapshotStream {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStream.class);

    /** Larger than etcd's, which are of 32 KiB, because each costs something; any client takes 4 MiB. */
    private static final int PART_BYTES = 256 << 10;
    /** More is made when less than this waits for the transport. */
    private static final int READY_BYTES = 512 << 10;
    /**
     * So many parts are made then. For fewer the place among the records has to be found anew too often; more keep the event loop from
     * its other clients for too long.
     */
    private static final int PARTS_AT_ONCE = 2;
    /** Parts after which others get their turn on the admin thread. */
    private static final int PARTS_A_STEP = 32;
    /** Parts after which others get the core. After each would leave a snapshot too little of a machine that is busy. */
    private static final int PARTS_A_YIELD = 4;

    private final Supplier<Backup> source;
    private final String version;
    private final Executor admin;
    private final ServerCallStreamObserver<SnapshotResponse> client;
    private final boolean transportCopies;
    private final SnapshotDigest digest;

    // Owned by the step under way.
    private @Nullable Backup backup;
    /** The newest part. As garbage, parts would make the member stop for a collection every sixty megabytes. */
    private byte[] blob = {};
    /** For the next part where another thread still hashes the newest. */
    private byte[] spare = {};

    private long left;
    private long startedNanos;

    // Guarded by this.
    private boolean stepping;
    private boolean finished;
    private boolean released;

    /**
     * @param version the storage schema that the database is said to follow
     * @param digest of the whole database, new
     * @param transportCopies whether a message that was sent has been copied, so that its bytes may change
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

    /** On the call's own thread, before its first message. */
    void start() {
        client.setOnReadyThreshold(READY_BYTES);
        client.setOnReadyHandler(this::goOn);
        client.setOnCancelHandler(this::cancelled);
        goOn();
    }

    private void goOn() {
        synchronized (this) {
            if (stepping || finished) {
                return;
            }
            stepping = true;
        }
        try {
            admin.execute(this::step);
        } catch (RejectedExecutionException full) {
            end(EtcdError.TOO_MANY_REQUESTS.exception());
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
            goOn(); // it became ready while we were at it, or others had their turn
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
     * Sends parts while the transport takes them; true when all is sent.
     *
     * <p>After every few, whoever waits for this core gets it. A command passes several threads that need it for microseconds; each would
     * else wait for the end of our time slice, which is of milliseconds.
     */
    @SuppressWarnings("ThreadPriorityCheck") // nothing but time depends on it
    private boolean send(Backup open) {
        for (int part = 0; part < PARTS_A_STEP && left > 0; part++) {
            boolean isFull = part % PARTS_AT_ONCE == 0 && !client.isReady();
            if (isFull || client.isCancelled()) {
                return false;
            }
            int length = (int) Math.min(left, PART_BYTES);
            takeArray(length);
            int bytes = open.read(blob);
            if (bytes != length) {
                throw new IllegalStateException(
                        String.format(Locale.ROOT, "the snapshot ends %d bytes before its end", left - bytes));
            }
            digest.update(blob);
            left -= bytes;
            if (!sendPart(UnsafeByteOperations.unsafeWrap(blob))) {
                cancelled();
                return false;
            }
            if ((part + 1) % PARTS_A_YIELD == 0) {
                Thread.yield();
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

    /** False if there is no memory for it outside the heap: gRPC has closed the call then. */
    private boolean sendPart(ByteString blob) {
        try {
            client.onNext(response(blob));
            return true;
        } catch (OutOfMemoryError outsideOfTheHeap) {
            LOG.warn("snapshot not sent: {}", outsideOfTheHeap.getMessage());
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

    /** @param failure null if all is sent but the checksum */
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
            LOG.warn("snapshot not sent", failure);
            client.onError(GrpcErrors.statusOf(failure).asRuntimeException());
            return;
        }
        if (!sendPart(ByteString.copyFrom(digest.digest()))) {
            return;
        }
        client.onCompleted();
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
