package io.metastore.storage.backup;

import io.metastore.storage.bolt.BoltEntries;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineReader;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Streams a range of rows. */
final class RowEntries implements BoltEntries {
    private final EngineReader engine;
    private final Bucket bucket;
    private final byte @Nullable [] to;
    private final UnaryOperator<byte[]> convert;
    private @Nullable Cursor cursor;
    private byte @Nullable [] from;
    private byte[] key = {};
    private byte[] value = {};

    RowEntries(
            EngineReader engine,
            Bucket bucket,
            byte @Nullable [] from,
            byte @Nullable [] to,
            UnaryOperator<byte[]> convert) {
        this.convert = convert;
        this.engine = engine;
        this.bucket = bucket;
        this.from = from;
        this.to = to;
    }

    @Override
    public boolean next() {
        Cursor open = cursor;
        if (open == null) {
            open = engine.cursor(bucket, from, to);
            cursor = open;
        }
        if (!open.next()) {
            return false;
        }
        key = open.key();
        value = convert.apply(open.value());
        return true;
    }

    @Override
    public byte[] key() {
        return key;
    }

    @Override
    public byte[] value() {
        return value;
    }

    @Override
    public int valueStart() {
        return 0;
    }

    @Override
    public int valueLength() {
        return value.length;
    }

    @Override
    public void pause() {
        if (cursor != null) {
            cursor.close();
            cursor = null;
            // Appending a zero byte gives the smallest key after this one.
            from = key.length == 0 ? from : Arrays.copyOf(key, key.length + 1);
        }
    }

    @Override
    public void close() {
        pause();
    }
}
