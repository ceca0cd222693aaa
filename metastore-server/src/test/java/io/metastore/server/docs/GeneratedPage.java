package io.metastore.server.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps a generated page of the manual in sync with the code. */
public final class GeneratedPage {
    private GeneratedPage() {}

    /** Fails if the page differs from {@code expected}. With {@code -Ddocs.update=true}, rewrites the page first. */
    public static void verify(String path, String expected) throws IOException {
        Path file = Repository.ROOT.resolve(path);
        if (Boolean.getBoolean("docs.update")) {
            Files.writeString(file, expected);
        }
        assertThat(file)
                .as("%s is stale; run this test with -Ddocs.update=true", path)
                .usingCharset(UTF_8)
                .hasContent(expected);
    }

    /** Escapes plain text for a table cell. */
    public static String escape(String text) {
        return text.replaceAll("[|<*]", "\\\\$0");
    }
}
