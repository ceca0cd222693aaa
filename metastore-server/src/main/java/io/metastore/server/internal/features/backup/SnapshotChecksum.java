package io.metastore.server.internal.features.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Function;

/**
 * The SHA-256 appended to the database in a snapshot file. A file copied from a data directory has
 * none.
 */
public final class SnapshotChecksum {
    private static final int BYTES = 32;
    /** A database's size is a multiple of this, so a remainder reveals an appended checksum. */
    private static final int SECTOR_BYTES = 512;

    private static final int READ_BYTES = 1 << 20;

    private static final String MISSING = "snapshot missing hash but --skip-hash-check=false";

    private SnapshotChecksum() {}

    /** Whether a file of this length has a checksum. */
    static boolean isIn(long fileBytes) {
        return fileBytes % SECTOR_BYTES == BYTES;
    }

    /** Work that reads a snapshot whose checksum is not verified yet. */
    public interface Reading<E extends Exception> {
        void run() throws IOException, E;
    }

    /**
     * Verifies the checksum on another thread while the reading runs, because each takes minutes for a large file.
     *
     * @param error makes the exception from etcdutl's message for a missing or wrong checksum; it replaces any failure of
     *     the reading
     */
    public static <E extends Exception> void checkDuring(
            Path file, Function<String, IOException> error, Reading<E> reading) throws IOException, E {
        if (!isIn(Files.size(file))) {
            throw error.apply(MISSING);
        }
        FutureTask<Optional<String>> check = new FutureTask<>(() -> mismatch(Location.of(file), Progress.none()));
        Thread.ofPlatform().daemon().name("checksum").start(check);
        try {
            reading.run();
        } catch (Exception | OutOfMemoryError failure) { // a corrupt page can claim any length
            await(check, error);
            throw failure;
        }
        await(check, error);
    }

    private static void await(FutureTask<Optional<String>> check, Function<String, IOException> error)
            throws IOException {
        Optional<String> mismatch;
        try {
            mismatch = Objects.requireNonNull(Uninterruptibles.getUninterruptibly(check));
        } catch (ExecutionException failure) {
            throw failure.getCause() instanceof IOException cause ? cause : new IOException(failure);
        }
        if (mismatch.isPresent()) {
            throw error.apply(mismatch.get());
        }
    }

    /** Reads the whole file, and returns whether it has the right checksum. */
    public static boolean matches(Location file, Progress progress) throws IOException {
        return mismatch(file, progress).isEmpty();
    }

    private static Optional<String> mismatch(Location file, Progress progress) throws IOException {
        try (InputStream in = file.open(0)) {
            long size = file.size();
            if (!isIn(size)) {
                return Optional.of(MISSING);
            }
            progress.begin("checking", size);
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            byte[] buffer = new byte[READ_BYTES];
            long left = size - BYTES;
            while (left > 0) {
                int length = in.read(buffer, 0, (int) Math.min(left, READ_BYTES));
                if (length < 0) {
                    throw new IOException("%s was truncated while being read".formatted(file));
                }
                digest.update(buffer, 0, length);
                left -= length;
                progress.at(size - left);
            }
            byte[] stored = in.readNBytes(BYTES);
            byte[] found = digest.digest();
            if (!Arrays.equals(stored, found)) {
                return Optional.of("expected sha256 %s, got %s".formatted(text(stored), text(found)));
            }
            return Optional.empty();
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        } finally {
            progress.end();
        }
    }

    /** Formats bytes as Go prints a byte slice. */
    private static String text(byte[] bytes) {
        StringBuilder text = new StringBuilder("[");
        for (int i = 0; i < bytes.length; i++) {
            text.append(i == 0 ? "" : " ").append(bytes[i] & 0xff);
        }
        return text.append(']').toString();
    }
}
