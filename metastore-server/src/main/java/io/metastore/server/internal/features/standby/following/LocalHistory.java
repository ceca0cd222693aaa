package io.metastore.server.internal.features.standby.following;

import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.log.SourceRecord;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.HistoryWalk;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.Revision;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads the standby's own history in pages, so that the caller holds no engine cursor while it waits. Not thread-safe. */
final class LocalHistory implements AutoCloseable {
    private static final int PAGE_BYTES = 64 << 10;

    private final EngineSnapshot snapshot;
    private final HistoryWalk walk;
    private final Deque<SourceRecord> page = new ArrayDeque<>();
    private boolean exhausted;

    LocalHistory(MvccStore store, long firstRevision) {
        snapshot = store.snapshot();
        walk = new HistoryWalk(snapshot, firstRevision);
    }

    /** Returns the next record if it is at or before the position. */
    @Nullable
    SourceRecord nextUpTo(long revision, long sub) {
        if (page.isEmpty()) {
            readPage();
        }
        SourceRecord next = page.peek();
        boolean due =
                next != null && (next.getRevision() == revision ? next.getSub() <= sub : next.getRevision() < revision);
        return due ? page.remove() : null;
    }

    /** Advances to a position, and returns the record there, if any. */
    @Nullable
    SourceRecord seek(Revision at, Consumer<SourceRecord> skipped) {
        while (true) {
            SourceRecord record = nextUpTo(at.main(), at.sub());
            if (record == null || (record.getRevision() == at.main() && record.getSub() == at.sub())) {
                return record;
            }
            skipped.accept(record);
        }
    }

    /** Whether the record is the current version of its key. */
    static boolean isLive(MvccStore store, SourceRecord record) {
        return !record.getDeleted()
                && store.read(view -> {
                    Head head = view.metadata(Key.of(record.getKv().getKey()));
                    return head != null
                            && head.modRevision() == record.getRevision()
                            && head.version() == record.getKv().getVersion();
                });
    }

    private void readPage() {
        try {
            int bytes = 0;
            while (bytes < PAGE_BYTES && !exhausted) {
                exhausted = !walk.next();
                if (!exhausted) {
                    bytes += walk.keyValueLength();
                    page.add(SourceRecord.newBuilder()
                            .setRevision(walk.revision())
                            .setSub(ByteBuffer.wrap(walk.revisionKey()).getLong(Long.BYTES + 1))
                            .setDeleted(walk.isTombstone())
                            .setKv(KeyValue.parser()
                                    .parseFrom(walk.stored(), walk.keyValueStart(), walk.keyValueLength()))
                            .build());
                }
            }
        } catch (InvalidProtocolBufferException corrupt) {
            throw new UncheckedIOException(corrupt);
        } finally {
            walk.pause();
        }
    }

    @Override
    public void close() {
        walk.close();
        snapshot.close();
    }
}
