package io.metastore.internal.tls;

import com.google.common.base.CharMatcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.util.Objects;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/** Decodes credential files as editors save them: UTF-8, or UTF-16 with a byte order mark, which PowerShell writes. */
public final class TextFiles {
    private TextFiles() {}

    /** Returns the text without its byte order mark. Malformed bytes become U+FFFD. */
    public static String decode(byte[] file) {
        try (BOMInputStream in = BOMInputStream.builder()
                .setByteArray(file)
                .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                .get()) {
            String charset = Objects.requireNonNullElse(in.getBOMCharsetName(), "UTF-8");
            return new String(in.readAllBytes(), charset);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** Refuses malformed bytes, and drops the final line break. Spaces are part of a password. */
    public static String password(byte[] file) throws CharacterCodingException {
        String text = decode(file);
        if (text.contains("\uFFFD")) {
            throw new CharacterCodingException();
        }
        return CharMatcher.anyOf("\r\n").trimTrailingFrom(text);
    }
}
