package io.metastore.server.audit;

import io.metastore.server.metrics.StatusCodes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * Writes JSON lines to an open file, only whole lines per write. Each line has the most recently
 * set caller and outcome. After a failure it can only be closed. Not thread-safe.
 */
final class AuditLines implements AutoCloseable {
    private static final DateTimeFormatter UP_TO_SECOND =
            DateTimeFormatter.ofPattern("'{\"time\":\"'yyyy-MM-dd'T'HH:mm:ss.", Locale.ROOT);
    /** The end of a line, indexed by status code. */
    private static final byte[][] LINE_ENDINGS = ends();

    /** The write threshold: small enough that buffered lines are still in the CPU cache. */
    private static final int WRITE_THRESHOLD_BYTES = 16 << 10;

    /** A constant divisor, unlike that of {@code TimeUnit}, so the JIT compiler can eliminate the division. */
    private static final long NANOS_PER_MICRO = 1_000;

    private final OutputStream file;
    private final LineBuffer lines = new LineBuffer(4 * WRITE_THRESHOLD_BYTES);
    private final LineBuffer time = new LineBuffer(64);
    private final LineBuffer caller = new LineBuffer(256);
    private final LineBuffer end = new LineBuffer(128);
    /** The bytes between the keys of two lines with the same caller and outcome; empty until first needed. */
    private final LineBuffer betweenKeys = new LineBuffer(512);
    /** Whether the last line is written only up to the end of its key. */
    private boolean isOpen;

    private long endNanos;
    private long nanosAtZero;
    private long nanosOfTime = Long.MIN_VALUE;
    private long cachedSecond = Long.MIN_VALUE;
    private String cachedBeginning = "";

    AuditLines(OutputStream file) {
        this.file = file;
    }

    private static byte[][] ends() {
        byte[][] ends = new byte[StatusCodes.COUNT][];
        for (int code = 0; code < ends.length; code++) {
            ends[code] = (",\"code\":\"" + StatusCodes.nameOf(code) + "\"}\n").getBytes(StandardCharsets.US_ASCII);
        }
        return ends;
    }

    /** Sets the times of {@link AuditPage#add} for the outcomes that follow. */
    void answered(long atNanos, long atZero) {
        endNanos = atNanos;
        nanosAtZero = atZero;
    }

    /** Sets the fields from the user to the method. */
    void caller(byte[] json, int from, int length) {
        finishLine();
        caller.truncate(0);
        caller.raw(json, from, length);
    }

    /**
     * Sets the outcome of the calls that follow.
     *
     * @param startNanos their start time, by {@link System#nanoTime}
     */
    void outcome(long startNanos, long revision, int code) {
        finishLine();
        if (nanosAtZero + startNanos != nanosOfTime) {
            nanosOfTime = nanosAtZero + startNanos;
            time.truncate(0);
            time(time, nanosOfTime);
        }
        end.truncate(0);
        end.raw(",\"revision\":").number(revision);
        end.raw(",\"micros\":")
                .number((endNanos - startNanos) / NANOS_PER_MICRO)
                .raw(LINE_ENDINGS[code]);
    }

    /** Adds the line of a call whose only audited request field is this key. */
    void ofKey(byte[] key, int from, int length) {
        if (isOpen) {
            if (betweenKeys.size() == 0) {
                upToKey(afterKey(betweenKeys));
            }
            lines.raw(betweenKeys);
        } else {
            upToKey(lines);
            betweenKeys.truncate(0);
            isOpen = true;
        }
        lines.key(key, from, length);
    }

    private void upToKey(LineBuffer into) {
        into.raw(time).raw(caller).raw(RequestDetail.FIRST_KEY);
    }

    private LineBuffer afterKey(LineBuffer into) {
        return into.raw('}').raw(']').raw(end);
    }

    private void finishLine() {
        if (isOpen) {
            afterKey(lines);
            isOpen = false;
        }
    }

    /** Adds the line of a call, given its audited request fields as JSON. */
    void ofDetail(byte[] json, int from, int length) {
        finishLine();
        lines.raw(time).raw(caller).raw(json, from, length).raw(end);
    }

    /**
     * Adds a line that reports how many earlier lines were dropped.
     *
     * @param nowNanos nanoseconds since the epoch
     */
    void lost(long missing, long nowNanos) {
        finishLine();
        time(lines, nowNanos).raw(",\"lost\":").number(missing).raw("}\n");
    }

    /** Terminates any partial line at the end of the file. */
    void endCutLine() {
        lines.raw('\n');
    }

    private LineBuffer time(LineBuffer into, long nanos) {
        long micros = nanos / NANOS_PER_MICRO;
        long second = Math.floorDiv(micros, 1_000_000L);
        if (second != cachedSecond) {
            cachedSecond = second;
            cachedBeginning = UP_TO_SECOND.format(Instant.ofEpochSecond(second).atOffset(ZoneOffset.UTC));
        }
        return into.raw(cachedBeginning)
                .digits(Math.floorMod(micros, 1_000_000L), 6)
                .raw("Z\"");
    }

    /** Writes the buffered lines if there are enough of them. */
    void writeIfFull() throws IOException {
        if (lines.size() >= WRITE_THRESHOLD_BYTES) {
            writeBuffered();
        }
    }

    private void writeBuffered() throws IOException {
        finishLine();
        file.write(lines.array(), 0, lines.size());
        lines.truncate(0);
        lines.shrinkTo(4 * WRITE_THRESHOLD_BYTES);
    }

    /** Writes all buffered lines to the file. */
    void flush() throws IOException {
        if (lines.size() > 0) {
            writeBuffered();
        }
        file.flush();
    }

    /** Closes the file. Unflushed lines may be lost. */
    @Override
    public void close() throws IOException {
        file.close();
    }
}
