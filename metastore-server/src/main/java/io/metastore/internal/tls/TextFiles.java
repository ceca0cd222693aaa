package io.metastore.internal.tls;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Decodes credential files as editors save them: UTF-8, or UTF-16 with a byte order mark, which PowerShell writes. */
public final class TextFiles {
    private TextFiles() {}

    /** Returns the text without its byte order mark. */
    public static String decode(byte[] file) throws CharacterCodingException {
        String text = charsetOf(file).newDecoder().decode(ByteBuffer.wrap(file)).toString();
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** Also drops the final line break. Spaces are part of a password. */
    public static String password(byte[] file) throws CharacterCodingException {
        return decode(file).replaceFirst("[\\r\\n]+\\z", "");
    }

    static Charset charsetOf(byte[] file) {
        char mark = file.length < 2 ? 0 : ByteBuffer.wrap(file).getChar();
        return mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    }
}
