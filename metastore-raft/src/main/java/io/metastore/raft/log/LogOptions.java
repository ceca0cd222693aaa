package io.metastore.raft.log;

import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Storage settings of the log.
 *
 * @param segmentBytes size of every segment but the first
 * @param firstSegmentBytes size of the first one, small so that a new member starts at once
 * @param fsync false disables fsync; only for tests of data loss
 * @param observer records how long each write and sync of records took
 * @param highWaterMark a file outside the log directory that records the durable end of the log, so that an older copy
 *     of the directory is refused; null for none
 */
public record LogOptions(
        int segmentBytes,
        int firstSegmentBytes,
        boolean fsync,
        LogObserver observer,
        @Nullable Path highWaterMark) {

    public static final LogOptions DEFAULT = new LogOptions(64 << 20, 8 << 20, true);

    private static final int MIN_SEGMENT_BYTES = 16 << 10;

    public LogOptions(int segmentBytes, int firstSegmentBytes, boolean fsync) {
        this(segmentBytes, firstSegmentBytes, fsync, LogObserver.NONE);
    }

    public LogOptions(int segmentBytes, int firstSegmentBytes, boolean fsync, LogObserver observer) {
        this(segmentBytes, firstSegmentBytes, fsync, observer, null);
    }

    public LogOptions {
        if (segmentBytes < MIN_SEGMENT_BYTES || firstSegmentBytes < MIN_SEGMENT_BYTES) {
            throw new IllegalArgumentException(String.format(
                    Locale.ROOT,
                    "segments of %d and %d bytes: at least %d are needed",
                    segmentBytes,
                    firstSegmentBytes,
                    MIN_SEGMENT_BYTES));
        }
    }

    public LogOptions withFsync(boolean enabled) {
        return new LogOptions(segmentBytes, firstSegmentBytes, enabled, observer, highWaterMark);
    }

    public LogOptions withHighWaterMark(Path file) {
        return new LogOptions(segmentBytes, firstSegmentBytes, fsync, observer, file);
    }
}
