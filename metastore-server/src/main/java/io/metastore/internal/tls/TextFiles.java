package io.metastore.internal.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;

/** Decodes credential files, which are UTF-8. */
public final class TextFiles {
    private TextFiles() {}

    /** Returns the text without its byte order mark. Malformed bytes become U+FFFD. */
    public static String decode(byte[] file) {
        String text = new String(file, StandardCharsets.UTF_8);
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /** Refuses malformed bytes, and drops blank lines and the final line break. Spaces are part of a password. */
    public static String password(byte[] file) throws IOException {
        String text = decode(file);
        if (text.contains("\uFFFD")) {
            throw new IOException("the file is not UTF-8");
        }
        return text.lines().filter(line -> !line.isBlank()).collect(Collectors.joining("\n"));
    }
}
