package io.metastore.server.internal.features.audit;

import com.google.common.base.Strings;
import com.google.gson.stream.JsonWriter;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.metastore.server.internal.base.metrics.StatusCodes;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.metastore.server.internal.services.grpc.interceptor.CallRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.apache.commons.io.output.StringBuilderWriter;

/** Formats the JSON lines of the audit log. Thread-safe. */
final class AuditLine {
    private static final DateTimeFormatter UP_TO_SECOND =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final int INITIAL_BYTES = 512;

    private record Second(long sinceEpoch, String text) {}

    /** Saves formatting the date for each line. */
    private static volatile Second latest = new Second(Long.MIN_VALUE, "");

    private AuditLine() {}

    private interface Fields {
        void writeTo(JsonWriter line) throws IOException;
    }

    /** The line of a call that has just completed. */
    static byte[] of(CallRecord call, Status.Code result) {
        long micros = call.elapsedNanos() / 1_000;
        return line(call.start(), line -> {
            addCaller(line, call);
            addRequest(line, call);
            line.name("revision").value(call.revision());
            line.name("micros").value(micros);
            line.name("code").value(StatusCodes.nameOf(result.value()));
        });
    }

    /** The line that reports how many lines were dropped. */
    static byte[] ofLost(long lines, Instant now) {
        return line(now, line -> line.name("lost").value(lines));
    }

    private static byte[] line(Instant time, Fields fields) {
        Writer text = new StringBuilderWriter(INITIAL_BYTES);
        try {
            JsonWriter line = new JsonWriter(text);
            line.beginObject().name("time").value(format(time));
            fields.writeTo(line);
            line.endObject();
            return text.append('\n').toString().getBytes(StandardCharsets.UTF_8);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    private static String format(Instant time) {
        Second second = latest;
        if (second.sinceEpoch() != time.getEpochSecond()) {
            second = new Second(time.getEpochSecond(), UP_TO_SECOND.format(time));
            latest = second;
        }
        return second.text() + Strings.padStart(Integer.toString(time.getNano() / 1_000), 6, '0') + "Z";
    }

    private static void addCaller(JsonWriter line, CallRecord call) throws IOException {
        CallOrigin origin = call.origin();
        line.name("user").value(call.user());
        String certificate = origin.certificate();
        if (certificate != null) {
            line.name("certificate").value(certificate);
        }
        line.name("remote").value(origin.remote());
        if (!origin.via().isEmpty()) {
            line.name("via").value(origin.via());
        }
    }

    private static void addRequest(JsonWriter line, CallRecord call) throws IOException {
        line.name("method").value(call.method());
        if (!call.event().isEmpty()) {
            line.name("event").value(call.event());
        }
        if (call.event().equals("create") || call.event().equals("cancel")) {
            line.name("watch").value(call.watchId());
        }
        MessageLite request = call.request();
        if (request != null) {
            new RequestDetail(line).write(request);
        }
        if (call.grantedLease() != 0) {
            line.name("lease").value(Long.toHexString(call.grantedLease()));
        }
        if (!call.reason().isEmpty()) {
            line.name("reason").value(call.reason());
        }
    }
}
