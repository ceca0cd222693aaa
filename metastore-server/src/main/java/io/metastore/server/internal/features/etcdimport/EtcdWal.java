package io.metastore.server.internal.features.etcdimport;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.storage.internal.AllocationLimit;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads and verifies the records of etcd's WAL (etcd: storage/wal/decoder.go). etcd cannot start while it is open. */
final class EtcdWal implements AutoCloseable {
    private static final int TYPE = 1;
    private static final int CRC = 2;
    private static final int DATA = 3;
    private static final int CRC_RECORD = 4;
    private static final int SECTOR_BYTES = 512;
    private static final int LENGTH_BITS = 56;
    private static final int CASTAGNOLI = 0x82f63b78;

    private final List<Path> segments;
    /** The locked last segment. Closing any other channel of that file would release the lock. */
    private final FileChannel last;

    private final CRC32C crc = new CRC32C();

    interface Visitor {
        void record(int type, ProtoFields data) throws IOException;
    }

    private EtcdWal(List<Path> segments, FileChannel last) {
        this.segments = segments;
        this.last = last;
    }

    static EtcdWal open(Path directory) throws IOException {
        List<Path> segments = List.of();
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.list(directory)) {
                segments = files.filter(
                                file -> file.getFileName().toString().matches("\\p{XDigit}{16}-\\p{XDigit}{16}\\.wal"))
                        .sorted()
                        .toList();
            }
        }
        if (segments.isEmpty()) {
            throw new IOException("there is no WAL in " + directory + ": pass the --wal-dir that etcd used, or restore"
                    + " member/snap/db with metastore snapshot restore --skip-hash-check");
        }
        FileChannel last = FileChannel.open(segments.getLast());
        try {
            if (last.tryLock(0, Long.MAX_VALUE, true) == null) {
                throw new IOException("etcd is still running on " + directory + ": stop it first");
            }
            return new EtcdWal(segments, last);
        } catch (IOException | RuntimeException failure) {
            last.close();
            throw failure;
        }
    }

    /** Visits all records, once. A torn last write was never acknowledged, and is ignored. */
    void read(Visitor visitor) throws IOException {
        for (Path segment : segments.subList(0, segments.size() - 1)) {
            try (FileChannel channel = FileChannel.open(segment)) {
                readSegment(segment, channel, false, visitor);
            }
        }
        readSegment(segments.getLast(), last, true, visitor);
    }

    private void readSegment(Path file, FileChannel channel, boolean mayBeTorn, Visitor visitor) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(channel)));
        long size = channel.size();
        long offset = 0;
        while (size - offset >= Long.BYTES) {
            long header = Long.reverseBytes(in.readLong());
            if (header == 0) {
                return; // preallocated space
            }
            offset += Long.BYTES;
            long length = header & ((1L << LENGTH_BITS) - 1);
            long padded = length + (header < 0 ? (header >>> LENGTH_BITS) & 7 : 0);
            if (padded > Math.min(size - offset, Integer.MAX_VALUE)) {
                throw corrupt(file, offset);
            }
            byte[] frame = in.readNBytes(AllocationLimit.checked(padded, "a record in " + file));
            ProtoFields record = verify(ByteString.copyFrom(frame, 0, (int) length));
            if (record == null) {
                if (mayBeTorn && hasUnwrittenSector(frame, offset) && isRestUnwritten(in)) {
                    return;
                }
                throw corrupt(file, offset);
            }
            visitor.record((int) record.number(TYPE), record.message(DATA));
            offset += padded;
        }
    }

    /** Returns null if the record is malformed or breaks the checksum, which runs through all segments. */
    private @Nullable ProtoFields verify(ByteString bytes) {
        try {
            ProtoFields record = ProtoFields.parse(bytes);
            if (record.number(TYPE) == CRC_RECORD && crc.getValue() == 0) {
                resumeChecksum((int) record.number(CRC));
            }
            crc.update(record.bytes(DATA).asReadOnlyByteBuffer());
            return crc.getValue() == record.number(CRC) ? record : null;
        } catch (InvalidProtocolBufferException malformed) {
            return null;
        }
    }

    /** Continues the checksum of purged segments. CRC32C takes no seed, so it gets the four bytes with that checksum. */
    private void resumeChecksum(int value) {
        int state = ~value;
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            state = state < 0 ? ((state ^ CASTAGNOLI) << 1) | 1 : state << 1;
        }
        crc.update(ByteBuffer.allocate(Integer.BYTES)
                .putInt(Integer.reverseBytes(~state))
                .array());
    }

    private static boolean hasUnwrittenSector(byte[] frame, long offset) {
        int from = 0;
        while (from < frame.length) {
            int to = (int) Math.min(frame.length, from + SECTOR_BYTES - (offset + from) % SECTOR_BYTES);
            if (isZero(Arrays.copyOfRange(frame, from, to))) {
                return true;
            }
            from = to;
        }
        return false;
    }

    private static boolean isRestUnwritten(InputStream in) throws IOException {
        for (byte[] next = in.readNBytes(SECTOR_BYTES); next.length > 0; next = in.readNBytes(SECTOR_BYTES)) {
            if (!isZero(next)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isZero(byte[] bytes) {
        return Arrays.equals(bytes, new byte[bytes.length]);
    }

    private static IOException corrupt(Path file, long offset) {
        return new IOException("the WAL is torn or corrupt in " + file + " at offset " + offset
                + ": start and stop etcd, which repairs a torn write; if etcd fails too, replace this member");
    }

    @Override
    public void close() throws IOException {
        last.close();
    }
}
