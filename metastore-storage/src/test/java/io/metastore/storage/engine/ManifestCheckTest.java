package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class ManifestCheckTest {

    private static final int HEADER_BYTES = 7;
    private static final int WHOLE_RECORD = 1;

    /** Runs in a separate thread, because a thread that spins in RocksDB cannot be interrupted. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void openRejectsEveryCorruptRecordType(@TempDir Path state) throws Exception {
        RocksEngine.open(state, EngineConfig.DEFAULT).close();
        Path manifest = state.resolve(Files.readString(state.resolve("CURRENT")).strip());
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(manifest)).order(ByteOrder.LITTLE_ENDIAN);
        int second = HEADER_BYTES + bytes.getShort(4);
        int typeAt = second + HEADER_BYTES - 1;

        for (int type = 0; type < 1 << Byte.SIZE; type++) {
            if (type != WHOLE_RECORD) {
                Files.write(manifest, bytes.put(typeAt, (byte) type).array());
                assertThatThrownBy(() -> RocksEngine.open(state, EngineConfig.DEFAULT), "type %d", type)
                        .isInstanceOf(EngineException.class)
                        .hasMessageContaining("cannot open the state");
            }
        }

        Files.write(manifest, bytes.put(typeAt, (byte) WHOLE_RECORD).array());
        RocksEngine.open(state, EngineConfig.DEFAULT).close();
    }
}
