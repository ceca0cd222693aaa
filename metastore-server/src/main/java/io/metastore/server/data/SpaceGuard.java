package io.metastore.server.data;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors free disk space, so that writes that grow the data are rejected before the disk is full.
 * <p>The maintenance thread polls about once per second. Any thread may read the result.
 */
public final class SpaceGuard {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceGuard.class);
    private static final long MIN_FREE_BYTES = 512L << 20;
    private static final int MIN_FREE_PERCENT = 5;

    private final List<Place> watched;
    private volatile boolean full;

    /** A monitored location and the free space that it requires. */
    private record Place(Path directory, long leastFreeBytes) {}

    /** A location with too little free space. */
    private record Shortage(Place place, long freeBytes) {}

    private SpaceGuard(List<Place> watched) {
        this.watched = watched;
    }

    /**
     * Requires 5% of each file system and at least 512 MiB to be free, but never more than an
     * eighth of a small file system.
     * @param directories may be on different file systems
     */
    public static SpaceGuard of(Path... directories) throws IOException {
        List<Place> places = new ArrayList<>();
        for (Path directory : directories) {
            long total = existing(directory).getTotalSpace();
            long minFree = Math.max(MIN_FREE_BYTES, total / 100 * MIN_FREE_PERCENT);
            places.add(new Place(directory, Math.min(minFree, total / 8)));
        }
        return new SpaceGuard(places);
    }

    /**
     * Polls the free space.
     */
    public void check() {
        try {
            Shortage shortage = shortage();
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
            long reserved = place.leastFreeBytes() + Math.min(place.leastFreeBytes(), 2 * MIN_FREE_BYTES);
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

    /** Returns null if every location has enough free space. */
    private @Nullable Shortage shortage() throws IOException {
        for (Place place : watched) {
            long free = existing(place.directory()).getUsableSpace();
            if (free < place.leastFreeBytes()) {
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
            return shortage() == null;
        } catch (IOException failure) {
            LOG.warn("cannot determine the free space of {}", watched, failure);
            return false;
        }
    }
}
