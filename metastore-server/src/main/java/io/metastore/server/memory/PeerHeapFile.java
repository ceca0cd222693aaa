package io.metastore.server.memory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the peers' reported heap sizes across restarts: each peer's ID and two sizes, then a CRC32C, all big-endian and
 * 8 bytes long. It is a cache, so it is not fsynced, and a corrupt file counts as empty.
 */
public final class PeerHeapFile {
    private static final Logger LOG = LoggerFactory.getLogger(PeerHeapFile.class);
    private static final int PEER_BYTES = 3 * Long.BYTES;

    private final Path file;
    private final Executor writer;
    private Map<Long, MemberHeap> submitted = Map.of();

    /** @param writer runs one task at a time */
    public PeerHeapFile(Path file, Executor writer) {
        this.file = file;
        this.writer = writer;
    }

    synchronized Map<Long, MemberHeap> load() {
        Map<Long, MemberHeap> heaps = new HashMap<>();
        try {
            if (Files.exists(file)) {
                ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
                while (bytes.remaining() > PEER_BYTES) {
                    heaps.put(bytes.getLong(), new MemberHeap(bytes.getLong(), bytes.getLong()));
                }
                if (bytes.remaining() != Long.BYTES || checksum(bytes) != bytes.getLong()) {
                    throw new IOException("checksum mismatch");
                }
                submitted = Map.copyOf(heaps);
            }
        } catch (IOException failure) {
            LOG.warn("ignoring the stored heap sizes of peers file={} error={}", file, failure.toString());
        }
        return submitted;
    }

    /** Does not block. */
    synchronized void store(Map<Long, MemberHeap> heaps) {
        if (heaps.equals(submitted)) {
            return;
        }
        Map<Long, MemberHeap> copy = Map.copyOf(heaps);
        try {
            writer.execute(() -> write(copy));
            submitted = copy;
        } catch (RejectedExecutionException busyOrClosing) {
            LOG.debug("the heap sizes of peers are stored with the next report", busyOrClosing);
        }
    }

    private void write(Map<Long, MemberHeap> heaps) {
        ByteBuffer bytes = ByteBuffer.allocate(heaps.size() * PEER_BYTES + Long.BYTES);
        heaps.forEach(
                (peer, heap) -> bytes.putLong(peer).putLong(heap.workingBytes()).putLong(heap.dataBytes()));
        bytes.putLong(checksum(bytes));
        try {
            Path partial = Files.write(file.resolveSibling(file.getFileName() + ".tmp"), bytes.array());
            Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException failure) {
            LOG.warn("failed to store the heap sizes of peers file={} error={}", file, failure.toString());
        }
    }

    /** Covers the bytes before the position. */
    private static long checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().flip());
        return crc.getValue();
    }
}
