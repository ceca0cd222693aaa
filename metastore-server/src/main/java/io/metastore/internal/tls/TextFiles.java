package io.metastore.internal.tls;

import com.google.common.io.CharStreams;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.util.Objects;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/** Decodes credential files as editors save them: UTF-8, or UTF-16 with a byte order mark, which PowerShell writes. */
public final class TextFiles {
    private TextFiles() {}

    /** Returns the text without its byte order mark, and fails if it is malformed. */
    public static String decode(byte[] file) throws IOException {
        return decode(file, CodingErrorAction.REPORT);
    }

    /** Also drops the final line break. Spaces are part of a password. */
    public static String password(byte[] file) throws IOException {
        return decode(file).replaceFirst("[\\r\\n]+\\z", "");
    }

    /** Replaces malformed bytes, for a file in which only ASCII matters. */
    static String decodeLeniently(byte[] file) {
        try {
            return decode(file, CodingErrorAction.REPLACE);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    private static String decode(byte[] file, CodingErrorAction onMalformed) throws IOException {
        try (BOMInputStream in = BOMInputStream.builder()
                .setByteArray(file)
                .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                .get()) {
            Charset charset = Charset.forName(Objects.requireNonNullElse(in.getBOMCharsetName(), "UTF-8"));
            return CharStreams.toString(
                    new InputStreamReader(in, charset.newDecoder().onMalformedInput(onMalformed)));
        }
    }
}
