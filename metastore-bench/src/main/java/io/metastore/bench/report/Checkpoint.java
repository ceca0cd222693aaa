package io.metastore.bench.report;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Keeps the recording of an unfinished report in the work directory, so that a later run can resume it. */
final class Checkpoint {
    private static final String ELAPSED_MILLIS = "elapsed_ms";
    private static final List<String> FIXED_FACTS =
            List.of("machine", "release", "metastore command", "etcd", "etcd command");

    private final Path file;
    private final long startNanos = System.nanoTime();
    private long earlierMillis;
    private long earlierPieces;

    Checkpoint(Path workDir) {
        file = workDir.resolve("unfinished-report.json.gz");
    }

    /**
     * Returns the saved recording, or the new one if none is saved.
     *
     * @throws IllegalArgumentException if their profiles, machines or servers differ
     */
    Recording resume(Recording fresh) throws IOException {
        if (!Files.exists(file)) {
            return fresh;
        }
        Recording saved = ReportFiles.read(file);
        requireSame("profile", saved.profile(), fresh.profile());
        FIXED_FACTS.forEach(fact -> requireSame(fact, saved.fact(fact), fresh.fact(fact)));
        earlierMillis = saved.number(ELAPSED_MILLIS);
        earlierPieces = saved.number(Recording.PIECES);
        return saved;
    }

    private void requireSame(String name, String saved, String current) {
        if (!saved.equals(current)) {
            throw new IllegalArgumentException(
                    "cannot resume %s: its %s is '%s', not '%s'".formatted(file, name, saved, current));
        }
    }

    /** Updates the duration and saves the recording. Call it only between rows. */
    void save(Recording recording) {
        long millis = earlierMillis + (System.nanoTime() - startNanos) / 1_000_000;
        recording.put(ELAPSED_MILLIS, millis);
        recording.put(Recording.PIECES, earlierPieces + 1);
        recording.environment("duration", String.format(Locale.ROOT, "%.1f minutes", millis / 60e3));
        try {
            ReportFiles.save(recording, file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void delete() throws IOException {
        Files.deleteIfExists(file);
    }
}
