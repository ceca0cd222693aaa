package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class MemoryEngineTest extends EngineContractTest {
    @Override
    KvEngine open(Path directory) {
        return new MemoryEngine();
    }

    /** A client can choose keys that all have the same hash code. */
    @Test
    void handlesSortedKeysWithCollidingHashes() {
        int count = 1 << 16;
        EngineBatch batch = engine.newBatch();
        for (int i = 0; i < count; i++) {
            String digits = Integer.toBinaryString(count + i);
            batch.put(Bucket.KV, bytes(digits.replace("0", "Aa").replace("1", "BB")), new byte[0]);
        }
        engine.write(batch);

        assertThat(keys(engine.cursor(Bucket.KV, null, null))).hasSize(count);
    }
}
