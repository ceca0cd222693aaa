package io.metastore.storage.engine;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The stored format version, which keeps a release from misreading newer data.
 */
final class FormatVersion {
    /** Since version 2, a key's newest record may omit its value, which is then stored only in history. */
    static final int CURRENT = 2;

    /** Stored versions can have this bit, which has no meaning. */
    private static final int IGNORED_BIT = 1 << 16;

    private static final byte[] KEY = "format".getBytes(StandardCharsets.US_ASCII);

    private FormatVersion() {}

    /** Writes the record into a new store; refuses a store that this release does not know how to read. */
    static void check(KvEngine engine, String where) {
        byte @Nullable [] stored = engine.get(Bucket.META, KEY);
        if (stored == null) {
            write(engine);
            return;
        }
        int version = stored.length == Integer.BYTES ? ByteBuffer.wrap(stored).getInt() & ~IGNORED_BIT : -1;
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
            write(engine); // the records written from now on have the current format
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
