package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
class EngineConversionTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"MEMORY, ROCKSDB", "ROCKSDB, MEMORY"})
    void restoresEveryBucketAndLeavesTheCheckpointUnchanged(CheckpointFormat from, CheckpointFormat to)
            throws IOException {
        try (KvEngine source = filled(from, 1);
                KvEngine target = filled(to, 2)) {
            source.checkpoint(checkpoint());
            List<String> files = fingerprints();

            target.restore(checkpoint());

            assertThat(records(target)).isEqualTo(records(source));
            assertThat(fingerprints()).isEqualTo(files);
        }
    }

    @ParameterizedTest
    @CsvSource({"MEMORY, ROCKSDB, .dump", "ROCKSDB, MEMORY, .blob"})
    void rejectsACorruptCheckpoint(CheckpointFormat from, CheckpointFormat to, String suffix) throws IOException {
        try (KvEngine source = filled(from, 1);
                KvEngine target = filled(to, 2)) {
            source.checkpoint(checkpoint());
            Path file = files().stream()
                    .filter(path -> path.toString().endsWith(suffix))
                    .findFirst()
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            Files.write(file, bytes);

            assertRejected(target, checkpoint().toString());
        }
    }

    @ParameterizedTest
    @EnumSource
    void rejectsADirectoryWithoutACheckpoint(CheckpointFormat engine) throws IOException {
        Files.createDirectory(checkpoint());
        try (KvEngine target = filled(engine, 1)) {
            assertRejected(target, "holds no checkpoint");
        }
    }

    @ParameterizedTest
    @EnumSource
    void memoryEngineRejectsMoreDataThanFitsTheHeap(CheckpointFormat from) {
        try (KvEngine source = filled(from, 1);
                KvEngine target = new MemoryEngine(1 << 20)) {
            source.checkpoint(checkpoint());
            assertRejected(target, "--storage-engine=rocksdb");
        }
    }

    private void assertRejected(KvEngine target, String message) {
        List<String> before = records(target);
        assertThatThrownBy(() -> target.restore(checkpoint()))
                .isInstanceOf(EngineException.class)
                .hasMessageContaining(message);
        assertThat(records(target)).isEqualTo(before);
    }

    private KvEngine filled(CheckpointFormat format, int seed) {
        KvEngine engine = format == CheckpointFormat.MEMORY
                ? new MemoryEngine()
                : RocksEngine.open(directory.resolve("state"), EngineConfig.DEFAULT);
        Random random = new Random(seed);
        EngineBatch batch = engine.newBatch();
        for (Bucket bucket : Bucket.values()) {
            for (int length : new int[] {0, 100, 200_000}) {
                byte[] key = new byte[Math.min(length, 8)];
                byte[] value = new byte[length];
                random.nextBytes(key);
                random.nextBytes(value);
                batch.put(bucket, key, value);
            }
        }
        engine.write(batch);
        return engine;
    }

    private static List<String> records(KvEngine engine) {
        List<String> records = new ArrayList<>();
        for (Bucket bucket : Bucket.values()) {
            try (Cursor cursor = engine.cursor(bucket, null, null)) {
                while (cursor.next()) {
                    records.add(bucket + Arrays.toString(cursor.key()) + Arrays.hashCode(cursor.value()));
                }
            }
        }
        return records;
    }

    private Path checkpoint() {
        return directory.resolve("checkpoint");
    }

    private List<Path> files() throws IOException {
        try (var files = Files.list(checkpoint())) {
            return files.sorted().toList();
        }
    }

    private List<String> fingerprints() throws IOException {
        List<String> fingerprints = new ArrayList<>();
        for (Path file : files()) {
            fingerprints.add(file + " " + Arrays.hashCode(Files.readAllBytes(file)));
        }
        return fingerprints;
    }
}
