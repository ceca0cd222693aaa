package io.metastore.server.internal.base.data;

import io.metastore.raft.DiskReserve;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors free disk space, so that writes that grow the data are rejected before the disk is full.
 * <p>The maintenance thread polls about once per second. Any thread may read the result.
 */
public final class SpaceGuard {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceGuard.class);

    /** Optional files stay this far above a large reserve. */
    private static final long MAX_EXTRA_BYTES = 1L << 30;

    /** A rewrite leaves this fraction of the reserve to the writes beside it. */
    private static final int UNBORROWED_DIVISOR = 4;

    /** Replaced files and log segments are deleted in the background. */
    private static final long RETURN_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Work whose files replace others, so that the space comes back. Its shortage must not stop the cluster's writes. */
    public enum Borrower {
        NONE,
        REWRITE,
        /** May take the whole reserve, because the member accepts no entries meanwhile. */
        TRANSFER
    }

    private final List<Place> watched;
    private final ToLongFunction<File> freeBytes;
    private volatile boolean full;

    /** Confined to the polling thread. */
    private OptionalLong returnedBy = OptionalLong.empty();

    /** A monitored location and the free space that it requires. */
    private record Place(Path directory, long leastFreeBytes) {}

    /** A location with too little free space. */
    private record Shortage(Place place, long freeBytes) {}

    private SpaceGuard(List<Place> watched, ToLongFunction<File> freeBytes) {
        this.freeBytes = freeBytes;
        this.watched = watched;
    }

    /** Watches the {@link DiskReserve} of each directory's file system. */
    public static SpaceGuard of(Path... directories) throws IOException {
        List<Place> places = new ArrayList<>();
        for (Path directory : directories) {
            places.add(new Place(directory, DiskReserve.of(existing(directory))));
        }
        return new SpaceGuard(places, File::getUsableSpace);
    }

    /** A guard of the same directories with another source of their free space. */
    SpaceGuard measuring(ToLongFunction<File> source) {
        return new SpaceGuard(watched, source);
    }

    /** Polls the free space. */
    public void check(Supplier<Borrower> borrower, long nanoTime) {
        try {
            Borrower before = borrower.get();
            Shortage shortage = shortage(1);
            // Read on both sides of the poll, because the work can begin or end in between.
            Borrower now = Collections.max(List.of(before, borrower.get()));
            if (now != Borrower.NONE) {
                returnedBy = OptionalLong.of(nanoTime + RETURN_NANOS);
            }
            if (now == Borrower.TRANSFER) {
                shortage = null;
            } else if (shortage != null && returnedBy.isPresent() && nanoTime - returnedBy.getAsLong() < 0) {
                shortage = shortage(UNBORROWED_DIVISOR);
            }
            boolean wasFull = full;
            full = shortage != null;
            if (shortage != null && !wasFull) {
                LOG.warn(
                        "disk is nearly full, writes are refused dir={} free={} least={}",
                        shortage.place().directory(),
                        shortage.freeBytes(),
                        shortage.place().leastFreeBytes());
            }
        } catch (IOException failure) {
            LOG.warn("cannot determine the free space of {}", watched, failure);
        }
    }

    /**
     * Whether optional files of this size in a directory leave a margin above the required free space. File systems of
     * equal size are taken to be the same one.
     */
    public boolean canSpare(Path directory, long bytes) throws IOException {
        long total = existing(directory).getTotalSpace();
        for (Place place : watched) {
            File disk = existing(place.directory());
            long reserved = place.leastFreeBytes() + Math.min(place.leastFreeBytes(), MAX_EXTRA_BYTES);
            if (disk.getTotalSpace() == total
                    && Math.max(disk.getUsableSpace(), directory.toFile().getUsableSpace()) - bytes < reserved) {
                return false;
            }
        }
        return true;
    }

    /** File works without /proc, unlike FileStore, but reports no space for a missing directory. */
    private static File existing(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            throw new NoSuchFileException(directory.toString());
        }
        return directory.toFile();
    }

    /** Returns null if every location has this fraction of its reserve free. */
    private @Nullable Shortage shortage(int divisor) throws IOException {
        for (Place place : watched) {
            long free = freeBytes.applyAsLong(existing(place.directory()));
            if (free < place.leastFreeBytes() / divisor) {
                return new Shortage(place, free);
            }
        }
        return null;
    }

    /**
     * Whether the last poll found too little space for writes that grow the data.
     */
    public boolean isFull() {
        return full;
    }

    /**
     * Checks the free space now, for work that must not start if the disk has filled since the last
     * poll. Returns false if it is unknown.
     */
    public boolean hasRoomNow() {
        try {
            return shortage(1) == null;
        } catch (IOException failure) {
            LOG.warn("cannot determine the free space of {}", watched, failure);
            return false;
        }
    }
}
