package io.metastore.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.HexFormat;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Searches all that the library logs, at TRACE, for tokens and for the passwords and values of the tests. */
public final class SecretScanner extends UnsynchronizedAppenderBase<ILoggingEvent> {
    public static final String VALUE = "confidential-value";

    private static final Pattern SECRETS =
            Pattern.compile(Stream.of("open-sesame", "root-password", "s3".repeat(16), VALUE)
                            .flatMap(text -> Stream.of(text, HexFormat.of().formatHex(text.getBytes(UTF_8))))
                            .collect(Collectors.joining("|"))
                    + "|\\b[A-Za-z]{16}\\.\\d+\\b|\\$2[ab]\\$");
    private static final Queue<String> FOUND = new ConcurrentLinkedQueue<>();

    @Override
    protected void append(ILoggingEvent event) {
        StringBuilder line = new StringBuilder(String.valueOf(event.getFormattedMessage()));
        for (IThrowableProxy thrown = event.getThrowableProxy(); thrown != null; thrown = thrown.getCause()) {
            line.append(' ').append(thrown.getMessage());
        }
        if (SECRETS.matcher(line).find()) {
            FOUND.add(event.getLoggerName() + ": " + line);
        }
    }

    public static void assertNothingFound() {
        assertThat(Stream.generate(FOUND::poll).takeWhile(line -> line != null).toList())
                .as("log lines with secrets, of this or a concurrent test")
                .isEmpty();
    }
}
