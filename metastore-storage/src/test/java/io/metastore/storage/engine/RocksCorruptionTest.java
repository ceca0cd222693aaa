package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Flips one bit of a value on disk while the engine is open. Every read path must fail and report it. */
class RocksCorruptionTest {
    private static final byte[] KEY = {1};

    enum Read {
        GET,
        GET_ALL,
        BULK_CURSOR,
        CURSOR,
        REVERSE_CURSOR,
        SNAPSHOT_GET,
        SNAPSHOT_CURSOR
    }

    static Stream<Arguments> cases() {
        return Stream.of(Read.values())
                .flatMap(read -> Stream.of(Arguments.of(read, "sst", 2000), Arguments.of(read, "blob", 200_000)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void flippedBitIsReported(Read read, String suffix, int valueBytes, @TempDir Path directory) throws IOException {
        byte[] value = new byte[valueBytes];
        new Random(1).nextBytes(value);
        Path state = directory.resolve("state");
        try (KvEngine engine = RocksEngine.open(state, EngineConfig.DEFAULT)) {
            EngineBatch batch = engine.newBatch();
            batch.put(Bucket.REV, KEY, value);
            engine.write(batch);
            engine.flush();
            flipBit(state, suffix, valueBytes);
            List<EngineException> reported = new ArrayList<>();
            engine.onDamage(reported::add);

            assertThatThrownBy(() -> read(engine, read))
                    .isInstanceOf(EngineException.class)
                    .hasMessageContaining("mismatch");
            assertThat(reported).hasSize(1);
        }
    }

    private static void flipBit(Path state, String suffix, int valueBytes) throws IOException {
        try (var files = Files.newDirectoryStream(state, "*." + suffix)) {
            for (Path file : files) {
                byte[] content = Files.readAllBytes(file);
                if (content.length > valueBytes) {
                    content[valueBytes / 2] ^= 1;
                    Files.write(file, content, StandardOpenOption.WRITE);
                }
            }
        }
    }

    private static void read(KvEngine engine, Read read) {
        try (EngineSnapshot snapshot = engine.snapshot()) {
            switch (read) {
                case GET -> engine.get(Bucket.REV, KEY);
                case GET_ALL -> engine.getAll(Bucket.REV, List.of(KEY, new byte[] {2}), false);
                case BULK_CURSOR -> drain(engine.bulkCursor(Bucket.REV, null, null));
                case CURSOR -> drain(engine.cursor(Bucket.REV, null, null));
                case REVERSE_CURSOR -> drain(engine.reverseCursor(Bucket.REV, null, null));
                case SNAPSHOT_GET -> snapshot.get(Bucket.REV, KEY);
                case SNAPSHOT_CURSOR -> drain(snapshot.cursor(Bucket.REV, null, null));
            }
        }
    }

    private static void drain(Cursor cursor) {
        try (cursor) {
            while (cursor.next()) {
                cursor.value();
            }
        }
    }
}
