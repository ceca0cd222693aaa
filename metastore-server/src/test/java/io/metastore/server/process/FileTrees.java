package io.metastore.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Recursive operations on directories. */
public final class FileTrees {

    private FileTrees() {}

    /** Returns all files under the root, sorted by name. */
    public static List<Path> files(Path root) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }

    /** Whether no file under the root was modified within the given time. */
    static boolean isUnmodifiedFor(Path root, Duration time) throws IOException {
        Instant since = Instant.now().minus(time);
        for (Path file : files(root)) {
            if (Files.getLastModifiedTime(file).toInstant().isAfter(since)) {
                return false;
            }
        }
        return true;
    }

    /** Copies a tree with its permissions and timestamps; {@code to} must not exist. */
    public static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Files.copy(each, to.resolve(from.relativize(each).toString()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    /** Deletes a tree, which no member may still be using. */
    public static void delete(Path root) {
        try (Stream<Path> all = Files.walk(root)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
