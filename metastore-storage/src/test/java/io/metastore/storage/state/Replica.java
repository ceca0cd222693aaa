package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.api.rpc.AlarmResponse;
import io.metastore.api.rpc.CompactionResponse;
import io.metastore.api.rpc.DeleteRangeResponse;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseRevokeResponse;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.state.RandomCommands.Entry;
import io.metastore.storage.watch.ChangeListener;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated member that applies entries, crashes back to its last flush and installs snapshots from peers. It records
 * the responses per entry and the watch events per revision.
 */
final class Replica implements AutoCloseable {
    private final Supplier<KvEngine> engines;
    private final MvccConfig config;
    private final Path directory;
    private final boolean erases;
    private final Map<Long, List<Object>> responses = new HashMap<>();
    private final Map<Long, List<String>> events = new HashMap<>();
    private int checkpoints;
    private @Nullable Path flushed;
    private KvEngine engine;
    private StateMachine state;

    Replica(Supplier<KvEngine> engines, Path directory, boolean erases) {
        this(engines, MvccConfig.DEFAULT, directory, erases);
    }

    /**
     * @param config must not affect any result
     * @param erases whether physical compaction runs, which must not affect any result either
     */
    Replica(Supplier<KvEngine> engines, MvccConfig config, Path directory, boolean erases) {
        this.engines = engines;
        this.config = config;
        this.directory = directory;
        this.erases = erases;
        this.engine = engines.get();
        this.state = open();
    }

    private StateMachine open() {
        StateMachine opened = StateMachine.open(engine, config);
        if (erases) {
            opened.store().compactor().start();
        }
        opened.addListener(new Events());
        return opened;
    }

    StateMachine state() {
        return state;
    }

    long appliedIndex() {
        return state.appliedIndex();
    }

    /** The responses to an entry; null if this replica never applied it. */
    @Nullable
    List<Object> responsesAt(long index) {
        return responses.get(index);
    }

    @Nullable
    List<String> eventsOf(long revision) {
        return events.get(revision);
    }

    /** Applies one batch. Like Raft, it skips entries that are already applied. */
    void apply(List<Entry> batch) {
        long last = state.appliedIndex();
        for (Entry entry : batch) {
            if (entry.index() > last) {
                assertThat(entry.index()).isEqualTo(last + 1);
                List<Object> entryResponses = new ArrayList<>();
                entry.commands()
                        .forEach(command -> entryResponses.add(
                                responseOf(command, state.apply(command, entry.index(), entry.term()))));
                remember(responses, entry.index(), entryResponses);
                last = entry.index();
            }
        }
        if (last > state.appliedIndex()) {
            state.commit(last, batch.get(batch.size() - 1).term());
        }
    }

    /** Simulates a crash after applying the entries but before writing their batch. Earlier writes survive. */
    void crashWhileApplying(List<Entry> batch) {
        List<Object> before = visibleState();
        for (Entry entry : batch) {
            entry.commands().forEach(command -> state.apply(command, entry.index(), entry.term()));
        }
        assertThat(visibleState()).as("during the batch").isEqualTo(before);
        flushed = directory.resolve("checkpoint-" + checkpoints++);
        engine.checkpoint(flushed);
        crash();
        assertThat(visibleState()).as("after the crash").isEqualTo(before);
    }

    private List<Object> visibleState() {
        return List.of(
                StateDigest.of(state),
                StateDigest.hashesOf(state),
                state.store().liveKeys(),
                ByteString.copyFrom(state.store()
                        .range(RangeQuery.of(KeyRange.ALL, 0))
                        .body()
                        .toByteArray()));
    }

    /** Makes all writes so far survive a crash. */
    void flush() {
        flushed = save();
    }

    Path save() {
        Path checkpoint = directory.resolve("checkpoint-" + checkpoints++);
        state.saveTo(checkpoint);
        return checkpoint;
    }

    void load(Path checkpoint) {
        state.loadFrom(checkpoint);
        flushed = save();
    }

    /** Simulates a crash that loses all writes since the last flush. */
    void crash() {
        close();
        engine = engines.get();
        if (flushed != null) {
            engine.restore(flushed);
        }
        state = open();
    }

    @Override
    public void close() {
        state.close();
        engine.close();
    }

    /** A replayed entry must produce the same result as the first time. */
    private static <T> void remember(Map<Long, T> known, long key, T value) {
        T before = known.put(key, value);
        if (before != null) {
            assertThat(value).as("replay of %d", key).isEqualTo(before);
        }
    }

    static Object responseOf(Command command, Outcome outcome) {
        if (outcome instanceof Outcome.Rejected rejected) {
            return rejected.error();
        }
        return Machine.responseOf((Outcome.Applied) outcome, responseTo(command));
    }

    private static Message.Builder responseTo(Command command) {
        if (command instanceof Command.Put) {
            return PutResponse.newBuilder();
        }
        if (command instanceof Command.DeleteRange) {
            return DeleteRangeResponse.newBuilder();
        }
        if (command instanceof Command.Txn) {
            return TxnResponse.newBuilder();
        }
        if (command instanceof Command.Compact) {
            return CompactionResponse.newBuilder();
        }
        if (command instanceof Command.LeaseGrant) {
            return LeaseGrantResponse.newBuilder();
        }
        return command instanceof Command.Alarm ? AlarmResponse.newBuilder() : LeaseRevokeResponse.newBuilder();
    }

    private final class Events implements ChangeListener {
        @Override
        public void published(long revision, List<Change> changes) {
            assertThat(changes.get(changes.size() - 1).revision().main()).isEqualTo(revision);
            Map<Long, List<String>> byRevision = new HashMap<>();
            for (Change change : changes) {
                List<String> revisionChanges =
                        byRevision.computeIfAbsent(change.revision().main(), main -> new ArrayList<>());
                assertThat(change.revision().sub()).isEqualTo(revisionChanges.size());
                revisionChanges.add(text(change));
            }
            byRevision.forEach((main, delivered) -> remember(events, main, delivered));
        }

        @Override
        public void compacted(long compactRevision) {}

        @Override
        public void reset() {}

        private String text(Change change) {
            try {
                var kv = io.metastore.api.rpc.KeyValue.parseFrom(change.keyValue());
                return change.tombstone() ? "DELETE " + kv.getKey().toStringUtf8() : "PUT " + kv;
            } catch (com.google.protobuf.InvalidProtocolBufferException wrong) {
                throw new AssertionError(wrong);
            }
        }
    }
}
