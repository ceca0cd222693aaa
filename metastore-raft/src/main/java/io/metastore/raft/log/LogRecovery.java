package io.metastore.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Scans the log at start-up and distinguishes a torn tail from corruption.
 *
 * <p>Frames are fsynced in order, so a power failure can tear only the last one. Its entries were never acknowledged,
 * and it is discarded. A bad frame followed by another, in the same or the next segment, was once durable, so the log
 * refuses to open.
 *
 * <p>After a kill or a failed fdatasync, the last frame may exist only in the page cache. It is rewritten before the
 * next append.
 */
final class LogRecovery {

    /** Fits the CPU cache, because every byte is checksummed twice. */
    private static final int WINDOW_BYTES = 256 << 10;

    private static final int ZERO_BYTES = 4 << 10;

    private final Path dir;
    private final Window window = new Window(WINDOW_BYTES);
    private final ByteBuffer zeros = ByteBuffer.allocate(ZERO_BYTES);
    private final LogIndex index = new LogIndex();

    private @Nullable Segment spare;

    /** The segment with the last frame, at {@link #lastFrame}; null if there is none. */
    private @Nullable Segment newest;

    private long lastFrame;

    LogRecovery(Path dir) {
        this.dir = dir;
    }

    LogIndex index() {
        return index;
    }

    /** A segment that is ready to follow the active one. */
    @Nullable
    Segment spare() {
        return spare;
    }

    /**
     * Rewrites and fsyncs the last frame. An fsync alone is not enough: after a failed one, the kernel marks the pages
     * clean.
     *
     * @throws IOException if the frame has changed because the kernel evicted those pages; the next start recovers
     *     without it
     */
    void rewriteLastFrame(Disk disk) throws IOException {
        Segment segment = newest;
        if (segment == null) {
            return;
        }
        int length = (int) (segment.end - lastFrame);
        int offset = window.load(segment, lastFrame, length, segment.end);
        Frame read = decode(segment, lastFrame);
        if (read == null || !isPayloadValid(segment, lastFrame, read)) {
            throw new IOException(String.format(
                    Locale.ROOT,
                    "the last frame of the raft log has changed during startup: %s at offset %d",
                    segment.file,
                    lastFrame));
        }
        ByteBuffer frame = window.buffer().duplicate().limit(offset + length).position(offset);
        try (FileChannel channel = Disk.openToWrite(segment.file)) {
            disk.writeRecords(channel, frame, lastFrame);
        }
    }

    /** False if there is no segment at all. */
    boolean run() throws IOException {
        List<Segment> segments = openSegments();
        try {
            replay(segments);
            return !segments.isEmpty();
        } catch (IOException | RuntimeException e) {
            for (Segment segment : segments) {
                segment.close();
            }
            throw e;
        }
    }

    /** Closes the segments when no log takes them over. */
    void discard() throws IOException {
        for (Segment segment : index.segments()) {
            segment.close();
        }
        if (spare != null) {
            spare.close();
        }
    }

    private List<Segment> openSegments() throws IOException {
        TreeMap<Long, Path> files = new TreeMap<>();
        try (Stream<Path> listing = Files.list(dir)) {
            for (Path file : (Iterable<Path>) listing::iterator) {
                String name = file.getFileName().toString();
                if (name.matches("[0-9a-f]{16}\\.log")) {
                    files.put(Long.parseUnsignedLong(name.substring(0, 16), 16), file);
                }
            }
        }
        List<Segment> segments = new ArrayList<>();
        try {
            for (var entry : files.entrySet()) {
                long id = entry.getKey();
                if (!segments.isEmpty() && id != segments.getLast().id + 1) {
                    throw new LogDamagedException("raft log is damaged: segment %s is missing"
                            .formatted(Segment.fileOf(dir, segments.getLast().id + 1)));
                }
                segments.add(Segment.open(entry.getValue(), id));
            }
            return segments;
        } catch (IOException | RuntimeException e) {
            for (Segment segment : segments) {
                segment.close();
            }
            throw e;
        }
    }

    private void replay(List<Segment> segments) throws IOException {
        boolean sealed = true;
        for (Segment segment : segments) {
            requireNotIdle(sealed);
            if (!sealed) {
                // It may be preallocated; if it has frames, its predecessor must have been sealed.
                if (decode(segment, Segment.HEADER_BYTES) != null) {
                    throw new LogDamagedException(
                            index.active().file, index.active().end, "the segment has lost its end");
                }
                spare = segment;
                continue;
            }
            index.activate(segment, index.last() + 1);
            sealed = replayed(segment, segment == segments.getFirst());
        }
        if (!segments.isEmpty() && sealed) {
            throw new LogDamagedException("raft log is damaged: segment %s is missing, its predecessor is complete"
                    .formatted(Segment.fileOf(dir, index.active().id + 1)));
        }
    }

    /** Called when another segment follows; segments are preallocated only after frames were written. */
    private void requireNotIdle(boolean sealed) throws IOException {
        Segment idle = spare;
        if (idle == null && !sealed && index.active().end == Segment.HEADER_BYTES) {
            idle = index.active();
        }
        if (idle != null) {
            throw new LogDamagedException(idle.file, Segment.HEADER_BYTES, "the segment has lost its content");
        }
    }

    private @Nullable Frame decode(Segment segment, long position) throws IOException {
        int offset = window.load(segment, position, Frame.HEADER_BYTES, segment.size);
        return Frame.decode(window.buffer(), offset, segment.id, segment.incarnation);
    }

    /** Replays the frames of {@code segment}; returns whether it is sealed. */
    private boolean replayed(Segment segment, boolean oldest) throws IOException {
        long position = Segment.HEADER_BYTES;
        while (position + Frame.HEADER_BYTES <= segment.size) {
            Frame frame = decode(segment, position);
            if (frame == null || !isPayloadValid(segment, position, frame)) {
                requireNoLaterFrame(segment, position);
                return false;
            }
            apply(segment, position, frame, oldest);
            newest = segment;
            lastFrame = position;
            position += frame.size();
            segment.end = position;
            if (frame.type() == Frame.Type.SEAL) {
                return true;
            }
        }
        return false;
    }

    private boolean isPayloadValid(Segment segment, long position, Frame frame) throws IOException {
        if (frame.size() > segment.size - position) {
            return false;
        }
        int offset = window.load(segment, position, frame.size(), segment.size);
        return Frame.crc(window.buffer(), offset + Frame.HEADER_BYTES, frame.payloadBytes()) == frame.payloadCrc();
    }

    private void requireNoLaterFrame(Segment segment, long bad) throws IOException {
        long position = bad + Frame.ALIGNMENT;
        while (position + Frame.HEADER_BYTES <= segment.size) {
            int offset = window.load(segment, position, Frame.HEADER_BYTES, segment.size);
            int candidates = (window.available(offset) - Frame.HEADER_BYTES) / Frame.ALIGNMENT + 1;
            int end = offset + candidates * Frame.ALIGNMENT;
            while (offset < end) {
                int next = Math.min(end, offset + zeros.capacity());
                if (!isZero(offset, next)) {
                    requireNoFrame(segment, bad, position, offset, next);
                }
                position += next - offset;
                offset = next;
            }
        }
    }

    /** A new segment is mostly zeros, and a bulk comparison is much faster than checking each offset. */
    private boolean isZero(int from, int to) {
        int length = to - from;
        return window.buffer().slice(from, length).mismatch(zeros.slice(0, length)) < 0;
    }

    /** @param from offset in the window that corresponds to {@code position} */
    private void requireNoFrame(Segment segment, long bad, long position, int from, int to) throws IOException {
        for (int offset = from; offset < to; offset += Frame.ALIGNMENT) {
            if (Frame.mayStartAt(window.buffer(), offset, segment.incarnation)
                    && Frame.decode(window.buffer(), offset, segment.id, segment.incarnation) != null) {
                throw new LogDamagedException(
                        segment.file,
                        bad,
                        "the frame is invalid, but a later one follows at offset " + (position + offset - from));
            }
        }
    }

    private void apply(Segment segment, long position, Frame frame, boolean oldest) throws IOException {
        boolean firstOfSegment = position == Segment.HEADER_BYTES;
        require(firstOfSegment == (frame.type() == Frame.Type.START), segment, position, "unexpected frame type");
        switch (frame.type()) {
            case ENTRIES -> applyEntries(segment, position, frame);
            case START -> {
                if (oldest) {
                    index.reset(frame.index());
                    segment.startAt(frame.index());
                }
                requireIndex(frame.index(), index.last() + 1, segment, position);
            }
            case SEAL, MARK -> requireIndex(frame.index(), index.last(), segment, position);
            case TRUNCATE_SUFFIX -> {
                require(frame.index() <= index.last(), segment, position, "truncation index is beyond the last entry");
                index.truncateSuffix(frame.index());
            }
            case TRUNCATE_PREFIX -> index.truncatePrefix(Math.max(index.first(), frame.index()));
            case RESET -> index.reset(frame.index());
        }
    }

    private void applyEntries(Segment segment, long position, Frame frame) throws IOException {
        requireIndex(frame.index(), index.last() + 1, segment, position);
        int start = window.load(segment, position, frame.size(), segment.size);
        ByteBuffer buffer = window.buffer();
        int at = start + Frame.HEADER_BYTES;
        int end = at + frame.payloadBytes();
        for (int i = 0; i < frame.records(); i++) {
            require(end - at >= LogRecord.HEADER_BYTES, segment, position, "frame is too short for its records");
            byte kind = buffer.get(at + 2 * Long.BYTES);
            int length = buffer.getInt(at + 2 * Long.BYTES + Byte.BYTES);
            require(
                    length >= 0 && length <= end - at - LogRecord.HEADER_BYTES,
                    segment,
                    position,
                    "frame is too short for its records");
            int checksum = Frame.crc(buffer, at, LogRecord.HEADER_BYTES + length);
            index.append(segment, (int) (position + (at - start)), buffer.getLong(at), kind, checksum);
            at += LogRecord.HEADER_BYTES + length;
        }
        require(at == end, segment, position, "frame is longer than its records");
    }

    private static void requireIndex(long actual, long expected, Segment segment, long position) throws IOException {
        if (actual != expected) {
            throw new LogDamagedException(
                    segment.file,
                    position,
                    String.format(Locale.ROOT, "found index %d, expected %d", actual, expected));
        }
    }

    private static void require(boolean condition, Segment segment, long position, String reason) throws IOException {
        if (!condition) {
            throw new LogDamagedException(segment.file, position, reason);
        }
    }
}
