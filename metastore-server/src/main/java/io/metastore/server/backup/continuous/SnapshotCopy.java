package io.metastore.server.backup.continuous;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.metastore.server.config.Version;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;

/**
 * Copies the state at the time of construction to a file. It holds no engine cursor or lock while it writes, so another
 * thread can release the state if the write hangs.
 */
final class SnapshotCopy implements AutoCloseable {
    private static final int CHUNK_BYTES = 256 << 10;
    /** One large fsync at the end would delay those of increments and of a Raft log on the same disk. */
    private static final int FORCE_BYTES = 8 << 20;

    private final Backup backup;
    private final ReentrantLock lock = new ReentrantLock();
    private boolean closed;
    private volatile long readNanos = System.nanoTime();

    SnapshotCopy(StateMachine state) {
        backup = state.backup(Version.storage(state.members().clusterVersion()));
    }

    long index() {
        return backup.appliedIndex();
    }

    long totalBytes() {
        return backup.totalBytes();
    }

    Path write(Path directory, String name, LongConsumer progress) throws IOException {
        try (AtomicFile out = new AtomicFile(directory, "snapshot")) {
            Hasher sha256 = Hashing.sha256().newHasher();
            byte[] chunk = new byte[CHUNK_BYTES];
            long written = 0;
            for (int length = read(chunk); length > 0; length = read(chunk)) {
                sha256.putBytes(chunk, 0, length);
                out.write(ByteBuffer.wrap(chunk, 0, length));
                written += length;
                if (written % FORCE_BYTES == 0) {
                    out.force();
                }
                progress.accept(written);
            }
            out.write(ByteBuffer.wrap(sha256.hash().asBytes()));
            return out.publish(name);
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
