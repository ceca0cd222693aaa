package io.metastore.bench.report;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/** The files of a report: {@code NAME.md}, {@code NAME.html}, and a directory with charts and raw figures. */
record ReportFiles(Path markdown) {
    static final String DIRECTORY = "performance-report";

    /** The raw figures are compressed, because they take several megabytes and are committed with the report. */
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
     * Reads a JSON recording, which is compressed if the name ends in {@code .gz}.
     *
     * @throws IllegalArgumentException if the file is not a recording
     */
    static Recording read(Path figures) throws IOException {
        try (InputStream file = Files.newInputStream(figures);
                InputStream json = figures.toString().endsWith(GZIP) ? new GZIPInputStream(file) : file) {
            return Recording.read(new String(json.readAllBytes(), StandardCharsets.UTF_8));
        } catch (ZipException | EOFException e) {
            throw new IllegalArgumentException(figures + " is not a complete gzip file", e);
        }
    }

    /** Replaces the compressed file atomically. */
    static void save(Recording recording, Path figures) throws IOException {
        Path temporary = figures.resolveSibling(figures.getFileName() + ".tmp");
        try (OutputStream file = Files.newOutputStream(temporary);
                OutputStream json = new GZIPOutputStream(file)) {
            json.write(recording.toJson().getBytes(StandardCharsets.UTF_8));
        }
        Files.move(temporary, figures, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Writes the report, and also the recording if it is new. */
    void write(Recording recording, boolean isNew) throws IOException {
        Files.createDirectories(directory());
        if (isNew) {
            // Saves the figures first, so that a rendering failure does not lose them.
            save(recording, figures());
        }
        Map<String, byte[]> charts = new LinkedHashMap<>();
        for (Plot plot : Plot.values()) {
            String name = plot.file + ".png";
            if (plot.hasData(recording)) {
                byte[] png = plot.png(recording);
                charts.put(DIRECTORY + "/" + name, png);
                Files.write(directory().resolve(name), png);
            } else {
                // Removes a stale chart of an earlier report.
                Files.deleteIfExists(directory().resolve(name));
            }
        }
        String text = MarkdownReport.of(recording);
        Files.writeString(markdown, text);
        Files.writeString(html(), HtmlPage.of(text, charts));
    }
}
