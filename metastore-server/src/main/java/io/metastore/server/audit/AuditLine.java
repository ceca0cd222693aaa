package io.metastore.server.audit;

import io.metastore.server.metrics.StatusCodes;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Writes records as lines of JSON. One thread at a time. */
final class AuditLine {
    private static final DateTimeFormatter UP_TO_SECOND =
            DateTimeFormatter.ofPattern("'{\"time\":\"'yyyy-MM-dd'T'HH:mm:ss.", Locale.ROOT);
    /** By codes. */
    private static final byte[][] ENDS = ends();

    /** Enough but for long names. */
    private static final int HEAD_BYTES = 512;

    private final LineBuffer line;
    private final RequestDetail detail;

    private long cachedSecond = Long.MIN_VALUE;
    private String cachedBeginning = "";

    /** Most lines begin as the one before: what an event loop takes in together has one time, and much of it one client and method. */
    private final LineBuffer cachedHead = new LineBuffer(HEAD_BYTES);

    private long microsOfHead;
    private byte @Nullable [] whoOfHead;
    private String methodOfHead = "";

    /** Most reads end as the one before: at the same revision, and answered together with it. */
    private final LineBuffer cachedEnd = new LineBuffer(128);

    private long revisionOfEnd = Long.MIN_VALUE;
    private long tookMicrosOfEnd;
    private int codeOfEnd;

    AuditLine(LineBuffer line) {
        this.line = line;
        this.detail = new RequestDetail(line);
    }

    private static byte[][] ends() {
        byte[][] ends = new byte[StatusCodes.COUNT][];
        for (int code = 0; code < ends.length; code++) {
            ends[code] = (",\"code\":\"" + StatusCodes.nameOf(code) + "\"}\n").getBytes(StandardCharsets.US_ASCII);
        }
        return ends;
    }

    /**
     * Adds a line.
     *
     * @param startMicros when the call began, in microseconds since 1970
     * @param tookMicros until it was answered
     */
    void write(AuditRecord record, long startMicros, long tookMicros) {
        head(startMicros, record.origin.who(record.user), record.method);
        if (!record.event.isEmpty()) {
            line.raw(",\"event\":\"").raw(record.event).raw('"');
            if (record.event.equals("create") || record.event.equals("cancel")) {
                line.raw(",\"watch\":").number(record.watchId);
            }
        }
        if (record.request != null) {
            detail.write(record.request);
        }
        if (record.grantedLease != 0) {
            line.raw(",\"lease\":\"").raw(Long.toHexString(record.grantedLease)).raw("\"");
        }
        if (!record.reason.isEmpty()) {
            line.raw(",\"reason\":").text(record.reason);
        }
        end(record.revision, tookMicros, record.code);
    }

    private void head(long micros, byte[] who, String method) {
        if (micros != microsOfHead || who != whoOfHead || !method.equals(methodOfHead)) {
            cachedHead.truncate(0);
            cachedHead.shrinkTo(HEAD_BYTES);
            time(cachedHead, micros).raw(who).raw(method).raw('"');
            microsOfHead = micros;
            whoOfHead = who;
            methodOfHead = method;
        }
        line.raw(cachedHead);
    }

    private void end(long revision, long tookMicros, int code) {
        if (revision != revisionOfEnd || tookMicros != tookMicrosOfEnd || code != codeOfEnd) {
            cachedEnd.truncate(0);
            cachedEnd.raw(",\"revision\":").number(revision);
            cachedEnd.raw(",\"micros\":").number(tookMicros).raw(ENDS[code]);
            revisionOfEnd = revision;
            tookMicrosOfEnd = tookMicros;
            codeOfEnd = code;
        }
        line.raw(cachedEnd);
    }

    /** Adds a line about lines that are missing before it. */
    void lost(long lines, long nowMicros) {
        time(line, nowMicros).raw(",\"lost\":").number(lines).raw("}\n");
    }

    private LineBuffer time(LineBuffer into, long micros) {
        long second = Math.floorDiv(micros, 1_000_000L);
        if (second != cachedSecond) {
            cachedSecond = second;
            cachedBeginning = UP_TO_SECOND.format(Instant.ofEpochSecond(second).atOffset(ZoneOffset.UTC));
        }
        return into.raw(cachedBeginning)
                .digits(Math.floorMod(micros, 1_000_000L), 6)
                .raw("Z\"");
    }
}
