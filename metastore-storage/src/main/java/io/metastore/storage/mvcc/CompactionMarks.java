package io.metastore.storage.mvcc;

import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.mvcc.internal.record.Meta;

/**
 * The progress of compaction.
 * @param scheduled the oldest readable revision; -1 if there never was a compaction
 * @param finished the revision up to which erasing is complete; -1 if none has completed
 */
public record CompactionMarks(long scheduled, long finished) {
    public static final CompactionMarks NONE = new CompactionMarks(-1, -1);

    public static CompactionMarks read(EngineReader engine) {
        return new CompactionMarks(
                Meta.SCHEDULED_COMPACTION.read(engine, -1)[0],
                Meta.FINISHED_COMPACTION.read(engine, -1)[0]);
    }
}
