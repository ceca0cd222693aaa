package io.metastore.raft.log;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link StableMark} outside the log directory, to detect that the directory was replaced by an older copy.
 *
 * <p>The mark is a segment and an offset, not an index. Truncation and reset append frames, so that position only grows. It
 * is recorded after the log's fsync, so a power cut cannot leave it ahead of the log. A thread of its own writes it: appends do
 * not wait for it, and preallocating a segment does not delay it.
 */
final class HighWaterMark implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(HighWaterMark.class);

    private static final long PERIOD_MILLIS = 500;
    private static final long CLOSE_SECONDS = 5;

    private final Path file;
    private final StableMark mark;
    private final Disk disk;
    private final Supplier<StableMark.Position> durable;
    private final ScheduledExecutorService writer = ChangeTimer.newExecutor("raft-log-mark");
    private final ChangeTimer timer = new ChangeTimer(writer, PERIOD_MILLIS, this::update);

    private HighWaterMark(Path file, Disk disk, Supplier<StableMark.Position> durable) throws IOException {
        this.file = file;
        this.mark = StableMark.open(file);
        this.disk = disk;
        this.durable = durable;
    }

    /** Throws if the log in {@code dir} ends before the mark in {@code file}. Without a valid mark, any log passes. */
    static void verify(Path file, Path dir, StableMark.Position end) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        try (StableMark mark = StableMark.open(file)) {
            StableMark.Position reached = mark.position();
            if (reached != null && end.isBehind(reached)) {
                throw new LogDamagedException(("raft log is damaged or an older copy: %s ends at %s, but %s records %s."
                                + " Restore the current log, or remove this member and add it again."
                                + " If no other member is left, delete %s to accept the loss of acknowledged writes")
                        .formatted(dir, describe(end), file, describe(reached), file.getFileName()));
            }
        }
    }

    private static String describe(StableMark.Position position) {
        return String.format(
                Locale.ROOT,
                "entry %d (segment %016x, offset %d)",
                position.lastIndex(),
                position.segmentId(),
                position.offset());
    }

    /** Records {@code durable} in {@code file} until closed. */
    static HighWaterMark start(Path file, Disk disk, Supplier<StableMark.Position> durable) throws IOException {
        Disk.openOrCreate(file).close();
        disk.forceDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent()));
        HighWaterMark started = new HighWaterMark(file, disk, durable);
        started.writer.execute(started::update);
        return started;
    }

    /** Call when the durable position has advanced. */
    void changed() {
        timer.changed();
    }

    private void update() {
        StableMark.Position now = durable.get();
        try {
            if (!now.equals(mark.position())) {
                mark.write(now);
                mark.force(disk);
            }
        } catch (IOException e) {
            log.warn("cannot update the high-water mark of the raft log file={} reason={}", file, e.toString());
        }
    }

    @Override
    public void close() throws IOException {
        writer.execute(this::update);
        writer.shutdown();
        try (mark) {
            if (!writer.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                log.warn("timed out updating the high-water mark of the raft log file={}", file);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
