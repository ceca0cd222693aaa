package io.metastore.storage.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.WriteTxn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class SnapshotStatusTest {
    @Test
    void countsLiveKeysInSeveralPassesIfTheyDoNotFitTheMemory(@TempDir Path directory) throws IOException {
        try (MvccStore store = MvccStore.open(new MemoryEngine(), MvccConfig.DEFAULT)) {
            Random random = new Random(1);
            WriteTxn txn = store.writer();
            for (int i = 0; i < 5000; i++) {
                Key key = Key.of("k" + random.nextInt(2000));
                txn.begin();
                if (random.nextInt(3) == 0) {
                    txn.deleteRange(KeyRange.ofKey(key), null);
                } else {
                    txn.put(key, ByteString.EMPTY, 0);
                }
                txn.end();
                txn.commit();
            }
            Path path = directory.resolve("snapshot.db");
            try (Backup backup = Backup.of(store.snapshot(), false, 1, 1, "3.7.0")) {
                byte[] content = new byte[(int) backup.totalBytes()];
                backup.read(content);
                Files.write(path, content);
            }

            try (BoltFile file = BoltFile.open(path)) {
                AtomicInteger passes = new AtomicInteger();
                SnapshotStatus bounded =
                        SnapshotStatus.of(file, bytes -> passes.addAndGet(bytes == 0 ? 1 : 0), 8 << 10);

                assertThat(bounded.totalKeys()).isEqualTo(store.liveKeys());
                assertThat(bounded).isEqualTo(SnapshotStatus.of(file));
                assertThat(passes.get()).isBetween(4, 16);
            }
        }
    }
}
