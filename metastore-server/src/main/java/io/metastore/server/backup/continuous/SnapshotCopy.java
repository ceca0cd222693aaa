package io.metastore.server.backup.continuous;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.metastore.server.backup.store.Location;
import io.metastore.server.backup.store.Upload;
import io.metastore.server.config.Version;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;

/**
 * Copies the state at the time of construction to a file. It holds no engine cursor or lock while it writes, so another
 * thread can release the state if the write hangs.
 */
final class SnapshotCopy implements AutoCloseable {
    private static final int CHUNK_BYTES = 256 << 10;

    private final Backup backup;
    private final ReentrantLock lock = new ReentrantLock();
    private boolean closed;
    private volatile long readNanos = System.nanoTime();

    SnapshotCopy(StateMachine state) {
        this(state.backup(Version.storage(state.members().clusterVersion())));
    }

    SnapshotCopy(Backup backup) {
        this.backup = backup;
    }

    long index() {
        return backup.appliedIndex();
    }

    long totalBytes() {
        return backup.totalBytes();
    }

    void write(Location file, LongConsumer progress) throws IOException {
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
            if (closed) {
                throw new IOException("the snapshot was canceled because the directory is too slow");
            }
            int length = backup.read(chunk);
            backup.pause();
            readNanos = System.nanoTime();
            return length;
        } finally {
            lock.unlock();
        }
    }

    /** An open copy keeps deleted data on the member's disk. Does not wait for a read in flight. */
    void closeIfStalled(Duration limit) {
        if (System.nanoTime() - readNanos >= limit.toNanos() && lock.tryLock()) {
            try {
                close();
            } finally {
                lock.unlock();
            }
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
