package io.metastore.storage.state;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.metastore.api.log.StandbyState;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineException;
import io.metastore.storage.engine.EngineReader;
import io.metastore.storage.internal.StandbyRows;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The replicated {@link StandbyState} and its spools, which collect a change that exceeds one log entry. Confined to the
 * apply thread, except for {@link #published}.
 */
final class StandbyStore {
    enum Spool {
        RECORDS,
        AUTH
    }

    private final EngineReader engine;

    /** The parts that the open batch adds. */
    private final Map<String, byte[]> pendingParts = new HashMap<>();

    private boolean changedSpool;
    private StandbyState now;
    private volatile StandbyState published;

    StandbyStore(EngineReader engine) {
        this.engine = engine;
        reload();
    }

    StandbyState published() {
        return published;
    }

    /** The state including the open batch. */
    StandbyState now() {
        return now;
    }

    void set(EngineBatch batch, StandbyState.Builder state) {

        now = state.build();
        batch.put(Bucket.META, StandbyRows.stateKey(), now.toByteArray());
    }

    /**
     * Whether the open batch changed a spool. Commit such a batch early: writing it in chunks would copy the deleted
     * parts into an undo record.
     */
    boolean hasChangedSpool() {
        return changedSpool;
    }

    void append(EngineBatch batch, Spool spool, MessageLite part) {
        String name = nameOf(spool, size(spool));
        byte[] bytes = part.toByteArray();
        batch.put(Bucket.META, StandbyRows.key(name), bytes);
        pendingParts.put(name, bytes);
        resize(batch, spool, size(spool) + 1);
    }

    /** Visits the parts in order, and then deletes them. */
    <T> void drain(EngineBatch batch, Spool spool, Parser<T> parser, Consumer<T> visitor) {
        for (long index = 0; index < size(spool); index++) {
            visitor.accept(read(nameOf(spool, index), parser));
        }
        clear(batch, spool);
    }

    void clearSpools(EngineBatch batch) {
        for (Spool spool : Spool.values()) {
            clear(batch, spool);
        }
    }

    void publish() {
        published = now;
        if (changedSpool) {
            pendingParts.clear();
            changedSpool = false;
        }
    }

    void reload() {
        now = StandbyRows.decode(engine.get(Bucket.META, StandbyRows.stateKey()));
        published = now;
    }

    private <T> T read(String name, Parser<T> parser) {
        byte[] part = pendingParts.containsKey(name)
                ? pendingParts.get(name)
                : engine.get(Bucket.META, StandbyRows.key(name));
        if (part == null) {
            throw new EngineException("missing spool part " + name);
        }
        try {
            return parser.parseFrom(part);
        } catch (InvalidProtocolBufferException corrupt) {
            throw new EngineException("corrupt spool part " + name, corrupt);
        }
    }

    private void clear(EngineBatch batch, Spool spool) {
        for (long index = 0; index < size(spool); index++) {
            batch.delete(Bucket.META, StandbyRows.key(nameOf(spool, index)));
        }
        resize(batch, spool, 0);
    }

    private long size(Spool spool) {
        return spool == Spool.RECORDS ? now.getSpooledRecordParts() : now.getSpooledAuthParts();
    }

    private void resize(EngineBatch batch, Spool spool, long parts) {
        changedSpool = true;
        StandbyState.Builder state = now.toBuilder();
        set(batch, spool == Spool.RECORDS ? state.setSpooledRecordParts(parts) : state.setSpooledAuthParts(parts));
    }

    private static String nameOf(Spool spool, long index) {
        return String.format(Locale.ROOT, "%s.%016x", spool == Spool.RECORDS ? "records" : "auth", index);
    }
}
