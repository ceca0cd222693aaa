package io.metastore.server.internal.features.backup.continuous;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.metastore.server.config.Version;
import io.metastore.server.internal.features.backup.store.Activity;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Upload;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;

/**
 * Copies the state at the time of construction to a file. It holds no engine cursor or lock while it writes, so another
 * thread can release the state if the write hangs.
 */
public final class SnapshotCopy implements AutoCloseable {
    private static final int CHUNK_BYTES = 256 << 10;

    private final Backup backup;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile boolean closed;

    public SnapshotCopy(StateMachine state) {
        this(state.backup(Version.storage(state.members().clusterVersion())));
    }

    public SnapshotCopy(Backup backup) {
        this.backup = backup;
    }

    public long index() {
        return backup.appliedIndex();
    }

    public long totalBytes() {
        return backup.totalBytes();
    }

    public void write(Location file, LongConsumer progress) throws IOException {
        try (Upload out = file.create(totalBytes())) {
            Hasher sha256 = Hashing.sha256().newHasher();
            byte[] chunk = new byte[CHUNK_BYTES];
            long written = 0;
            for (int length = read(chunk); length > 0; length = read(chunk)) {
                sha256.putBytes(chunk, 0, length);
                out.write(ByteBuffer.wrap(chunk, 0, length));
                written += length;
                progress.accept(written);
            }
            out.write(ByteBuffer.wrap(sha256.hash().asBytes()));
            out.commit();
        }
    }

    private int read(byte[] chunk) throws IOException {
        lock.lock();
        try {
            requireOpen();
            int length = backup.read(chunk);
            backup.pause();
            Activity.report();
            return length;
        } finally {
            lock.unlock();
        }
    }

    public boolean isClosed() {
        return closed;
    }

    public void requireOpen() throws IOException {
        if (closed) {
            throw new IOException("the snapshot was canceled because the storage made no progress");
        }
    }

    /** An open copy keeps deleted data on the member's disk. Returns false if it is closed already, or being read. */
    public boolean tryClose() {
        if (closed || !lock.tryLock()) {
            return false;
        }
        try {
            close();
            return true;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        lock.lock();
        try {
            if (!closed) {
                closed = true;
                backup.close();
            }
        } finally {
            lock.unlock();
        }
    }
}
