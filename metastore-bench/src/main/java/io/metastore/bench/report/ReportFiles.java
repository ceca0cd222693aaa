package io.metastore.bench.report;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/** Where a report goes: {@code NAME.md}, {@code NAME.html}, and a directory {@code performance-report} with charts and figures. */
record ReportFiles(Path markdown) {
    static final String DIRECTORY = "performance-report";

    /** Thousands of rounds are megabytes of text, and are kept with each report. */
    private static final String GZIP = ".gz";

    Path html() {
        String name = markdown.getFileName().toString();
        return markdown.resolveSibling(name.substring(0, name.length() - ".md".length()) + ".html");
    }

    private Path directory() {
        return markdown.resolveSibling(DIRECTORY);
    }

    Path figures() {
        return directory().resolve("figures.json" + GZIP);
    }

    /**
     * The figures of a run: JSON, packed with gzip if the name ends in {@code .gz}.
     *
     * @throws IllegalArgumentException if the file holds anything else
     */
    static Recording read(Path figures) throws IOException {
        try (InputStream file = Files.newInputStream(figures);
                InputStream json = figures.toString().endsWith(GZIP) ? new GZIPInputStream(file) : file) {
            return Recording.read(new String(json.readAllBytes(), StandardCharsets.UTF_8));
        } catch (ZipException | EOFException e) {
            throw new IllegalArgumentException(figures + " is not a complete gzip file", e);
        }
    }

    /** New: the figures were measured now, and are kept too. */
    void write(Recording recording, boolean isNew) throws IOException {
        Files.createDirectories(directory());
        if (isNew) {
            // First: were anything wrong with the writing, the measuring would not be lost.
            try (OutputStream file = Files.newOutputStream(figures());
                    OutputStream json = new GZIPOutputStream(file)) {
                json.write(recording.toJson().getBytes(StandardCharsets.UTF_8));
            }
        }
        Map<String, byte[]> charts = new LinkedHashMap<>();
        for (String name : Charts.ALL) {
            if (Charts.has(recording, name)) {
                byte[] png = Charts.png(recording, name);
                charts.put(DIRECTORY + "/" + name + ".png", png);
                Files.write(directory().resolve(name + ".png"), png);
            } else {
                // One of an earlier report would be taken for one of this.
                Files.deleteIfExists(directory().resolve(name + ".png"));
            }
        }
        String text = MarkdownReport.of(recording);
        Files.writeString(markdown, text);
        Files.writeString(html(), HtmlPage.of(text, charts));
    }
}
