package io.metastore.storage.engine;

import io.metastore.storage.internal.FormatRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The stored format version, which keeps an older release from misreading newer data.
 */
final class FormatVersion {
    static final int CURRENT = FormatRecord.VERSION;

    private static final byte[] KEY = FormatRecord.key();

    private FormatVersion() {}

    /** Writes the record into a new store; refuses a store that this release does not know how to read. */
    static void check(KvEngine engine, String where) {
        byte @Nullable [] stored = engine.get(Bucket.META, KEY);
        if (stored == null) {
            write(engine);
            return;
        }
        int version = stored.length == Integer.BYTES ? ByteBuffer.wrap(stored).getInt() & ~FormatRecord.STAGED : -1;
        if (version < 1) {
            throw new EngineException(String.format(Locale.ROOT, "%s: the format version is damaged", where));
        }
        if (version > CURRENT) {
            throw new EngineException(String.format(
                    Locale.ROOT,
                    "%s has format version %d; this release reads up to version %d. Start it with the release that wrote it",
                    where,
                    version,
                    CURRENT));
        }
        if (version < CURRENT) {
            write(engine); // older releases cannot read the records written from now on
        }
        if (!Arrays.equals(stored, FormatRecord.flagged())
                && FormatRecord.staysFlagged(key -> engine.get(Bucket.META, key) != null)) {
            EngineBatch batch = engine.newBatch();
            batch.put(Bucket.META, KEY, FormatRecord.flagged());
            engine.write(batch);
        }
    }

    private static void write(KvEngine engine) {
        EngineBatch batch = engine.newBatch();
        batch.put(Bucket.META, KEY, encode(CURRENT));
        engine.write(batch);
        engine.flush();
    }

    static byte[] key() {
        return KEY.clone();
    }

    static byte[] encode(int version) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(version).array();
    }
}
