package io.metastore.bench.measure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The cumulative I/O of a block device, by all processes. Per-process counters are unsuitable: they count whole
 * page-cache folios, which overstates a small write to a preallocated file a hundredfold.
 */
public record DiskUse(long writtenBytes, long writes, long flushes, long readBytes) {
    private static final int SECTOR_BYTES = 512;
    private static final int SECTORS_READ = 5;
    private static final int WRITES = 7;
    private static final int SECTORS_WRITTEN = 9;
    private static final int FLUSHES = 18;

    /** Returns the counters of the file's device; empty if there are none, as on overlay file systems. */
    public static Optional<DiskUse> of(Path file) throws IOException {
        Path diskstats = Path.of("/proc/diskstats");
        if (!Files.isReadable(diskstats)) {
            return Optional.empty();
        }
        return parse(ProcessUsage.read(diskstats), ((Number) Files.getAttribute(file, "unix:dev")).longValue());
    }

    public DiskUse since(DiskUse earlier) {
        return new DiskUse(
                writtenBytes - earlier.writtenBytes,
                writes - earlier.writes,
                flushes - earlier.flushes,
                readBytes - earlier.readBytes);
    }

    static Optional<DiskUse> parse(String diskstats, long device) {
        String major = Long.toString((device >>> 8) & 0xfff);
        String minor = Long.toString((device & 0xff) | ((device >>> 12) & 0xfff00));
        for (String line : diskstats.lines().toList()) {
            String[] fields = line.trim().split("\\s+", -1);
            if (fields.length > FLUSHES && fields[0].equals(major) && fields[1].equals(minor)) {
                return Optional.of(new DiskUse(
                        Long.parseLong(fields[SECTORS_WRITTEN]) * SECTOR_BYTES,
                        Long.parseLong(fields[WRITES]),
                        Long.parseLong(fields[FLUSHES]),
                        Long.parseLong(fields[SECTORS_READ]) * SECTOR_BYTES));
            }
        }
        return Optional.empty();
    }
}
