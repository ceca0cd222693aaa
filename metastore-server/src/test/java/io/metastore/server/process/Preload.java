package io.metastore.server.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Injects wall-clock shifts and fsync failures into one process. An LD_PRELOAD library written in C reads the settings
 * from a memory-mapped file and counts its effects there. Timers use another clock and are unaffected.
 */
public final class Preload {

    private static final String SOURCE = "preload.c";
    private static final String VARIABLE = "METASTORE_TEST_FAULTS";

    private static final int CLOCK_OFFSET = 0;
    private static final int CLOCK_READINGS = 8;
    private static final int SYNCS_TO_FAIL = 16;
    private static final int SYNCS_FAILED = 24;
    private static final int FILES = 32;
    private static final int BYTES = 96;

    private static Path shared;

    private final Path library;
    private final Path control;
    private final MappedByteBuffer mapped;

    private Preload(Path library, Path control) {
        this.library = library;
        this.control = control;
        try (FileChannel channel = FileChannel.open(
                control, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            mapped = channel.map(MapMode.READ_WRITE, 0, BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        mapped.order(ByteOrder.nativeOrder());
    }

    /** Returns the missing prerequisite, if any. */
    public static Optional<String> missing() {
        return compiler().isPresent() ? Optional.empty() : Optional.of("no C compiler is installed");
    }

    /** Compiles the library. */
    public static Path compile(Path directory) {
        Path source = directory.resolve(SOURCE);
        Path library = directory.resolve("preload.so");
        try (InputStream in = Preload.class.getResourceAsStream(SOURCE)) {
            Files.write(source, in.readAllBytes());
            Process compiler = new ProcessBuilder(
                            compiler().orElseThrow().toString(),
                            "-shared",
                            "-fPIC",
                            "-O2",
                            "-Wall",
                            "-Werror",
                            "-o",
                            library.toString(),
                            source.toString(),
                            "-ldl")
                    .redirectErrorStream(true)
                    .start();
            String output = new String(compiler.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!compiler.waitFor(60, TimeUnit.SECONDS) || compiler.exitValue() != 0) {
                throw new AssertionError(source + " does not compile: " + output);
            }
            return library;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** Returns the program with a delay in every fsync. */
    static synchronized Program withSlowSyncs(Program program, Duration delay) throws IOException {
        Binaries.needForFault(missing().isEmpty(), missing().orElse(""));
        if (shared == null) {
            Path directory = Files.createTempDirectory("preload");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> FileTrees.delete(directory)));
            shared = compile(directory);
        }
        return program.withEnvironment("LD_PRELOAD", shared.toString())
                .withEnvironment("METASTORE_TEST_SYNC_NANOS", Long.toString(delay.toNanos()));
    }

    /** Creates the preload for one member with its own control file. */
    public static Preload of(Path library, Path control) {
        return new Preload(library, control);
    }

    /** Returns the program with the library in LD_PRELOAD. */
    public Program in(Program program) {
        return program.withEnvironment("LD_PRELOAD", library.toString()).withEnvironment(VARIABLE, control.toString());
    }

    /** Shifts the wall clock that the process reads from now on. */
    public void shiftClock(Duration offset) {
        mapped.putLong(CLOCK_OFFSET, offset.toNanos());
    }

    /** How often the process has read a clock that was shifted. */
    public long shiftedReadings() {
        return mapped.getLong(CLOCK_READINGS);
    }

    /** Makes the next fsync of a file whose path contains {@code pathPart} fail with EIO and sync nothing. */
    public void failNextSync(String pathPart) {
        byte[] part = (pathPart + '\0').getBytes(StandardCharsets.US_ASCII);
        mapped.put(FILES, part, 0, part.length);
        mapped.putLong(SYNCS_TO_FAIL, 1);
    }

    public long failedSyncs() {
        return mapped.getLong(SYNCS_FAILED);
    }

    private static Optional<Path> compiler() {
        return Stream.of("cc", "gcc", "clang")
                .map(Binaries::find)
                .flatMap(Optional::stream)
                .findFirst();
    }
}
