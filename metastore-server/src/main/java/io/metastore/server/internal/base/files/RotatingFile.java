package io.metastore.server.internal.base.files;

import io.metastore.server.config.value.LogRotation;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A log file with size-based rotation as in etcd (lumberjack.v2): {@code etcd.log} is renamed to
 * {@code etcd-2026-01-31T23-59-59.000.log} and a new file starts. Lines never span files. The first
 * file is owner-only, and later ones inherit the previous file's access rights. A pipe is never
 * rotated.
 * <p>Not thread-safe. A background thread compresses and prunes rotated files, so logging does not
 * wait for that.
 */
public final class RotatingFile extends OutputStream {
    private static final DateTimeFormatter ROTATION_TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rw-------");
    private static final String COMPRESSED = ".gz";

    private final Path file;
    private final LogRotation rotation;
    private final InstantSource clock;
    private final ZoneId zone;
    private final boolean regular;
    private OutputStream out;
    private long bytes;
    private @Nullable Thread cleanupThread;

    private RotatingFile(Path file, LogRotation rotation, InstantSource clock) throws IOException {
        this.file = file.toAbsolutePath();
        this.rotation = rotation;
        this.clock = clock;
        this.zone = rotation.localTime() ? ZoneId.systemDefault() : ZoneOffset.UTC;
        this.regular = !Files.exists(file) || Files.isRegularFile(file);
        this.out = regular ? appending(file, OWNER_ONLY) : pipe(file);
        this.bytes = regular ? Files.size(file) : 0;
    }

    /**
     * Opens a file for appending, and creates it if needed. Unlike a channel opened with permissions, the stream stays
     * open when a writing thread is interrupted.
     *
     * @param mode the permissions of a new file, if the file system supports them
     */
    private static OutputStream appending(Path file, Set<PosixFilePermission> mode) throws IOException {
        if (knowsModes(file)) {
            Set<OpenOption> options = Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            Files.newByteChannel(file, options, PosixFilePermissions.asFileAttribute(mode))
                    .close();
        }
        return Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /** Opens a pipe read-write, so that opening does not wait for a reader. A blocked write can be interrupted. */
    private static OutputStream pipe(Path file) throws IOException {
        return Channels.newOutputStream(Files.newByteChannel(file, StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    private static boolean knowsModes(Path file) {
        return file.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    private static Set<PosixFilePermission> modeOf(Path file) throws IOException {
        return knowsModes(file) ? Files.getPosixFilePermissions(file) : OWNER_ONLY;
    }

    /** Opens a file or pipe for appending. Only the owner can read a file that this creates. */
    public static OutputStream withoutRotation(Path file) throws IOException {
        // Opening a pipe twice would end its reader's input.
        return Files.exists(file)
                ? Files.newOutputStream(file, StandardOpenOption.APPEND)
                : appending(file, OWNER_ONLY);
    }

    public static RotatingFile open(Path file, LogRotation rotation) throws IOException {
        return open(file, rotation, InstantSource.system());
    }

    static RotatingFile open(Path file, LogRotation rotation, InstantSource clock) throws IOException {
        return new RotatingFile(file, rotation, clock);
    }

    @Override
    public void write(int octet) throws IOException {
        write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] line, int from, int length) throws IOException {
        if (regular && bytes > 0 && bytes + length > rotation.maxBytes()) {
            rotate();
        }
        try {
            out.write(line, from, length);
        } catch (ClosedByInterruptException interrupted) {
            out = pipe(file); // for the next line
            throw interrupted;
        }
        bytes += length;
    }

    private void rotate() throws IOException {
        out.flush(); // if this fails, the file has not been renamed yet
        Set<PosixFilePermission> mode = OWNER_ONLY;
        if (Files.exists(file)) { // missing after a deletion or an incomplete rotation
            mode = modeOf(file);
            Path rotated = file.resolveSibling(nameAt(clock.instant()));
            if (!Files.exists(rotated)) {
                Files.move(file, rotated);
            }
        }
        // A second rotation in the same millisecond keeps appending to the current file.
        OutputStream next = appending(file, mode);
        out.close();
        out = next;
        bytes = Files.size(file);
        if (cleanupThread == null || !cleanupThread.isAlive()) {
            cleanupThread = Thread.ofPlatform().daemon().name("log-files").start(this::compressAndPrune);
        }
    }

    private String nameAt(Instant instant) {
        return prefix() + ROTATION_TIME_FORMAT.format(instant.atZone(zone)) + extension();
    }

    private String prefix() {
        String name = String.valueOf(file.getFileName());
        return name.substring(0, name.length() - extension().length()) + "-";
    }

    private String extension() {
        String name = String.valueOf(file.getFileName());
        int dot = name.lastIndexOf('.');
        return dot < 0 ? "" : name.substring(dot);
    }

    /** A rotated file and the time of its rotation. */
    private record RotatedFile(Path path, Instant at) {}

    private void compressAndPrune() {
        try {
            List<RotatedFile> newestFirst = rotatedFiles();
            for (int i = 0; i < newestFirst.size(); i++) {
                RotatedFile rotated = newestFirst.get(i);
                boolean tooMany = rotation.maxBackups() > 0 && i >= rotation.maxBackups();
                boolean tooOld = rotation.maxAgeDays() > 0
                        && rotated.at().isBefore(clock.instant().minus(Duration.ofDays(rotation.maxAgeDays())));
                if (tooMany || tooOld) {
                    Files.deleteIfExists(rotated.path());
                } else if (rotation.compress() && !rotated.path().toString().endsWith(COMPRESSED)) {
                    compress(rotated.path());
                }
            }
        } catch (IOException failure) {
            // The log cannot report its own errors. Logging continues.
            System.err.println("log files of " + file + " could not be compressed or pruned: " + failure);
        }
    }

    private List<RotatedFile> rotatedFiles() throws IOException {
        List<RotatedFile> found = new ArrayList<>();
        try (Stream<Path> files = Files.list(file.resolveSibling("."))) {
            for (Path path : files.toList()) {
                String name = String.valueOf(path.getFileName());
                String plain =
                        name.endsWith(COMPRESSED) ? name.substring(0, name.length() - COMPRESSED.length()) : name;
                if (plain.startsWith(prefix()) && plain.endsWith(extension())) {
                    Instant at = instantOf(plain.substring(
                            prefix().length(), plain.length() - extension().length()));
                    if (at != null) {
                        found.add(new RotatedFile(path, at));
                    }
                }
            }
        }
        found.sort(Comparator.comparing(RotatedFile::at).reversed());
        return found;
    }

    private @Nullable Instant instantOf(String text) {
        try {
            return LocalDateTime.parse(text, ROTATION_TIME_FORMAT).atZone(zone).toInstant();
        } catch (DateTimeParseException anotherFile) {
            return null;
        }
    }

    private static void compress(Path path) throws IOException {
        Path compressed = path.resolveSibling(path.getFileName() + COMPRESSED);
        Files.deleteIfExists(compressed);
        try (InputStream in = Files.newInputStream(path);
                OutputStream gzip = new GZIPOutputStream(appending(compressed, modeOf(path)))) {
            in.transferTo(gzip);
        }
        Files.delete(path);
    }

    /** For tests: waits until the rotated files are compressed and pruned. */
    void awaitTidied() throws InterruptedException {
        Thread thread = cleanupThread;
        if (thread != null) {
            thread.join();
        }
    }

    @Override
    public void flush() throws IOException {
        out.flush();
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
