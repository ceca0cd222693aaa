package io.metastore.server.internal.process.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import io.metastore.internal.json.JsonText;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The base of the log encoders: timestamp format and exception placement.
 */
abstract sealed class LineEncoder extends EncoderBase<ILoggingEvent> permits JsonLineEncoder, ConsoleLineEncoder {
    /** Every line has these keys, so a field with one of these names gets a prefix. */
    private static final Set<String> RESERVED = Set.of("level", "ts", "caller", "msg");

    private static final DateTimeFormatter TIMESTAMP = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd'T'HH:mm:ss.SSSSSSXX", Locale.ROOT)
            .withZone(ZoneId.systemDefault());

    @Override
    public final byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public final byte[] footerBytes() {
        return new byte[0];
    }

    @Override
    public final byte[] encode(ILoggingEvent event) {
        StringBuilder line = new StringBuilder(200);
        write(line, event, LogLine.of(event), TIMESTAMP.format(event.getInstant()));
        return line.append('\n').toString().getBytes(UTF_8);
    }

    abstract void write(StringBuilder line, ILoggingEvent event, LogLine parts, String timestamp);

    /** Appends each field as {@code ,"name":value}, with the exception's fields last. */
    static void appendFields(StringBuilder line, ILoggingEvent event, LogLine parts) {
        boolean errorWritten = false;
        for (LogLine.Field field : parts.fields()) {
            appendField(
                    line.append(','),
                    RESERVED.contains(field.name()) ? "field-" + field.name() : field.name(),
                    field.value());
            errorWritten |= field.name().equals("error");
        }
        IThrowableProxy thrown = event.getThrowableProxy();
        if (thrown != null) {
            appendField(
                    line.append(','),
                    errorWritten ? "cause" : "error",
                    thrown.getClassName() + (thrown.getMessage() == null ? "" : ": " + thrown.getMessage()));
            appendField(line.append(','), "stacktrace", ThrowableProxyUtil.asString(thrown));
        }
    }

    static void appendField(StringBuilder line, String name, @Nullable Object value) {
        boolean bare = value instanceof Integer || value instanceof Long || value instanceof Boolean;
        line.append(JsonText.quote(name)).append(':').append(bare ? value : JsonText.quote(String.valueOf(value)));
    }
}
