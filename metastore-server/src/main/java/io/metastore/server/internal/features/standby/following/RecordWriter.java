package io.metastore.server.internal.features.standby.following;

import com.google.protobuf.ByteString;
import io.metastore.api.log.FinishSeed;
import io.metastore.api.log.SourceRecord;
import io.metastore.api.log.SourceRecords;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.mvcc.Revision;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Packs key changes from the source cluster into Raft commands (steps). A unit of changes that must be atomic but
 * exceeds one step is collected in replicated temporary storage first. Not thread-safe.
 */
public final class RecordWriter {
    /** Counted for each record, so that many small ones do not fill the heap. */
    private static final int RECORD_OVERHEAD_BYTES = 64;

    private final StepLog log;
    private final LongConsumer requireSpace;
    private final List<SourceRecord> complete = new ArrayList<>();
    private final List<SourceRecord> unit = new ArrayList<>();
    private long completeBytes;
    private long unitBytes;
    private long spooledBytes;

    /** @param requireSpace blocks until records of this size fit the storage */
    public RecordWriter(StepLog log, LongConsumer requireSpace) {
        this.log = log;
        this.requireSpace = requireSpace;
    }

    /** Adds a record to the open unit. */
    void add(SourceRecord record) {
        if (unitBytes >= StepLog.STEP_BYTES) {
            spool();
        }
        unit.add(record);
        unitBytes += record.getSerializedSize() + RECORD_OVERHEAD_BYTES;
    }

    /** Closes the open unit, which is one revision. */
    void endRevision() {
        if (spooledBytes > 0) {
            spool();
            spooledBytes = 0;
            log.append(StandbyStep.newBuilder().setApplySpool(true));
            return;
        }
        complete.addAll(unit);
        completeBytes += unitBytes;
        unit.clear();
        unitBytes = 0;
        if (completeBytes >= StepLog.STEP_BYTES) {
            flush();
        }
    }

    /** Closes the open unit as the last part of a {@link Seed}, and waits until it is applied. */
    void endSeed(FinishSeed.Builder seed) {
        spool();
        spooledBytes = 0;
        log.commit(StandbyStep.newBuilder().setFinishSeed(seed));
    }

    /** Proposes the closed units. */
    void flush() {
        if (!complete.isEmpty()) {
            requireSpace.accept(completeBytes);
            log.append(StandbyStep.newBuilder()
                    .setRecords(SourceRecords.newBuilder().addAllRecords(complete)));
            complete.clear();
            completeBytes = 0;
        }
    }

    private void spool() {
        flush();
        spooledBytes += unitBytes;
        requireSpace.accept(spooledBytes);
        log.append(StandbyStep.newBuilder().setSpool(SourceRecords.newBuilder().addAllRecords(unit)));
        unit.clear();
        unitBytes = 0;
    }

    static SourceRecord ofSnapshot(Revision at, boolean tombstone, byte[] keyValue) throws IOException {
        KeyValue change = KeyValue.parseFrom(keyValue);
        if (change.getKey().isEmpty()
                || (!tombstone && (change.getModRevision() != at.main() || change.getVersion() < 1))) {
            throw new IOException("the source's snapshot has a corrupt record at revision " + at.main());
        }
        return tombstone ? delete(at.main(), at.sub(), change.getKey(), 0) : put(at.main(), at.sub(), change);
    }

    static SourceRecord put(long revision, long sub, KeyValue change) {
        return SourceRecord.newBuilder()
                .setRevision(revision)
                .setSub(sub)
                .setKv(change)
                .build();
    }

    /** Deletes the key's version of {@code modRevision}, or any version if that is 0. */
    static SourceRecord delete(long revision, long sub, ByteString key, long modRevision) {
        return SourceRecord.newBuilder()
                .setRevision(revision)
                .setSub(sub)
                .setDeleted(true)
                .setKv(KeyValue.newBuilder().setKey(key).setModRevision(modRevision))
                .build();
    }
}
