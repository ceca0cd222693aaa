package io.metastore.storage.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.storage.engine.KvEngine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** A single-threaded test wrapper around the store, with string keys and values. */
final class StoreFixture {
    static final MvccConfig CONFIG = MvccConfig.DEFAULT.withCompaction(3, Duration.ZERO);

    final KvEngine engine;
    MvccStore mvcc;

    StoreFixture(KvEngine engine) {
        this(engine, CONFIG);
    }

    StoreFixture(KvEngine engine, MvccConfig config) {
        this.engine = engine;
        this.mvcc = MvccStore.open(engine, config);
    }

    void reopen() {
        reopen(CONFIG);
    }

    void reopen(MvccConfig config) {
        mvcc.close();
        mvcc = MvccStore.open(engine, config);
    }

    /** Reopens the store without the writes of a clean shutdown. */
    void reopenAfterCrash() {
        mvcc = MvccStore.open(engine, CONFIG);
    }

    /** Applies one command in its own batch. */
    List<Change> apply(Consumer<WriteTxn> command) {
        WriteTxn txn = mvcc.writer();
        txn.begin();
        command.accept(txn);
        txn.end();
        return txn.commit();
    }

    long put(String key, String value) {
        apply(txn -> txn.put(Key.of(key), ByteString.copyFromUtf8(value), 0));
        return mvcc.currentRevision();
    }

    long delete(String key) {
        apply(txn -> txn.deleteRange(KeyRange.ofKey(Key.of(key)), null));
        return mvcc.currentRevision();
    }

    long deleteRange(String from, String to) {
        apply(txn -> txn.deleteRange(new KeyRange(Key.of(from), Key.of(to)), null));
        return mvcc.currentRevision();
    }

    void compact(long revision) {
        apply(txn -> txn.compact(revision));
    }

    /** Runs all pending physical compactions. */
    void erase() {
        mvcc.compactor().runAll();
    }

    String hash(long revision) {
        KvHash hash = mvcc.hashKv(revision);
        return Integer.toUnsignedString(hash.hash()) + " " + hash.compactRevision() + " " + hash.hashRevision();
    }

    RangeResponse get(String key, long revision) {
        return range(RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setRevision(revision)
                .build());
    }

    RangeResponse range(RangeRequest request) {
        return parse(mvcc.range(RangeQuery.fromRequest(request)));
    }

    List<Change> changes(long from, long to) throws CompactedException {
        List<Change> changes = new ArrayList<>();
        changes(mvcc, from, Math.min(to, Long.MAX_VALUE - 1), Integer.MAX_VALUE, changes::add);
        return changes;
    }

    /** Visits whole revisions from one to another, both inclusive, and returns the revision to continue from. */
    static long changes(MvccStore store, long from, long to, int maxRevisions, Consumer<Change> visitor)
            throws CompactedException {
        return store.changesBetween(
                        new Revision(from, 0),
                        new Revision(to + 1, 0),
                        maxRevisions,
                        Long.MAX_VALUE,
                        (change, _) -> visitor.accept(change))
                .main();
    }

    static RangeResponse parse(RangeResult result) {
        try {
            return RangeResponse.parseFrom(result.body().toByteArray());
        } catch (InvalidProtocolBufferException corrupt) {
            throw new AssertionError(corrupt);
        }
    }

    static KeyValue parse(byte[] keyValue) {
        try {
            return KeyValue.parseFrom(keyValue);
        } catch (InvalidProtocolBufferException corrupt) {
            throw new AssertionError(corrupt);
        }
    }
}
