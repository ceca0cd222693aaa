package io.metastore.raft;

import java.io.File;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The free space that a member keeps on each of its disks. Lasting data stays out of it, and maintenance may borrow it. */
public final class DiskReserve {
    private static final long MIN_BYTES = 512L << 20;
    private static final int MIN_PERCENT = 5;

    private DiskReserve() {}

    /** 5% of the file system and at least 512 MiB, but never more than an eighth. */
    public static long of(File disk) {
        long total = disk.getTotalSpace();
        return Math.min(Math.max(MIN_BYTES, total / 100 * MIN_PERCENT), total / 8);
    }

    /** The free space above the reserve, on the fullest of these disks. */
    public static long spareBytes(Path... directories) {
        return Stream.of(directories)
                .map(Path::toFile)
                .mapToLong(disk -> disk.getUsableSpace() - of(disk))
                .min()
                .orElse(0);
    }
}
