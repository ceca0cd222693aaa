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
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
class RocksEngineTest extends EngineContractTest {
    private static final EngineConfig SMALL = new EngineConfig(16 << 20, 4 << 20, 4096, 2);

    @Override
    KvEngine open(Path directory) {
        return RocksEngine.open(directory, SMALL);
    }

    @AfterEach
    void noNativeHandleIsLeft() {
        engine.close();
        assertThat(RocksDatabase.liveHandles()).isZero();
    }

    @Test
    void writesSurviveReopen() {
        put("a", "1");
        engine.close();
        engine = open(dir.resolve("state"));

        assertThat(engine.get(Bucket.KV, bytes("a"))).isEqualTo(bytes("1"));
    }

    @Test
    void abandonedEngineDoesNotFlushOnClose() {
        put("a", "1");
        engine.flush();
        put("b", "2");
        engine.abandon();
        engine.close();
        engine = open(dir.resolve("state"));

        assertThat(engine.get(Bucket.KV, bytes("a"))).isEqualTo(bytes("1"));
        assertThat(engine.get(Bucket.KV, bytes("b"))).isNull();
    }

    @Test
    void flushIsAtomicAcrossBuckets() throws Exception {
        EngineBatch batch = engine.newBatch();
        for (int i = 0; i < 1000; i++) {
            batch.put(Bucket.KV, bytes("k" + i), new byte[100]);
            batch.put(Bucket.META, bytes("applied"), bytes("" + i));
            engine.write(batch);
            batch.clear();
            if (i == 500) {
                engine.flush();
            }
        }
        Path copy = dir.resolve("crashed");
        Files.createDirectory(copy);
        try (var files = Files.list(dir.resolve("state"))) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        try (KvEngine crashed = open(copy)) {
            assertThat(crashed.get(Bucket.META, bytes("applied"))).isEqualTo(bytes("500"));
            assertThat(keys(crashed.cursor(Bucket.KV, null, null))).hasSize(501);
        }
    }

    @Test
    void aSecondOpenOfTheSameDirectoryIsRefused() {
        assertThatThrownBy(() -> open(dir.resolve("state")))
                .isInstanceOf(EngineException.class)
                .hasMessageContaining("state");
    }

    @Test
    void corruptTableFileIsAnErrorAndNotAMissingKey() throws Exception {
        for (int i = 0; i < 1000; i++) {
            put("k" + i, "v" + i);
        }
        engine.close();
        corruptTables();

        engine = open(dir.resolve("state"));
        List<EngineException> reported = new ArrayList<>();
        engine.onDamage(reported::add);
        for (int again = 0; again < 2; again++) {
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 1000; i++) {
                            assertThat(engine.get(Bucket.KV, bytes("k" + i))).isNotNull();
                        }
                    })
                    .isInstanceOf(EngineException.class);
            assertThatThrownBy(() -> keys(engine.cursor(Bucket.KV, null, null))).isInstanceOf(EngineException.class);
        }
        assertThat(reported)
                .singleElement()
                .extracting(Throwable::getMessage)
                .asString()
                .contains("read failed: ");
    }

    private void corruptTables() throws IOException {
        try (var files = Files.list(dir.resolve("state"))) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".sst")).toList()) {
                byte[] content = Files.readAllBytes(file);
                if (content.length > 5000) {
                    for (int at = 0; at < 4000; at += 50) {
                        content[at] ^= 0x55;
                    }
                    Files.write(file, content, StandardOpenOption.TRUNCATE_EXISTING);
                }
            }
        }
    }

    @Test
    void cursorReportsCorruptionToListener() throws Exception {
        for (int i = 0; i < 1000; i++) {
            put("k" + i, "v" + i);
        }
        engine.close();
        corruptTables();
        engine = open(dir.resolve("state"));
        List<EngineException> reported = new ArrayList<>();
        engine.onDamage(reported::add);

        try (EngineSnapshot snapshot = engine.snapshot()) {
            assertThatThrownBy(() -> keys(snapshot.cursor(Bucket.KV, null, null)))
                    .isInstanceOf(EngineException.class);
        }
        assertThat(reported).hasSize(1);
    }

    @Test
    void aNewerFormatOnDiskIsRefusedAtOpen() {
        EngineBatch batch = engine.newBatch();
        batch.put(Bucket.META, FormatVersion.key(), FormatVersion.encode(99));
        engine.write(batch);
        engine.close();

        assertThatThrownBy(() -> open(dir.resolve("state")))
                .isInstanceOf(EngineException.class)
                .hasMessageContaining("format version 99");
    }

    @Test
    void olderFormatIsUpgradedOnOpen() {
        EngineBatch batch = engine.newBatch();
        batch.put(Bucket.META, FormatVersion.key(), FormatVersion.encode(1));
        engine.write(batch);
        engine.close();

        engine = open(dir.resolve("state"));

        assertThat(engine.get(Bucket.META, FormatVersion.key())).isEqualTo(FormatVersion.encode(FormatVersion.CURRENT));
    }

    /**
     * Crashes after each step of a restore: copy started, copy complete, old state renamed, copy moved into place, old
     * state partly deleted.
     */
    @ParameterizedTest
    @CsvSource({"1, old", "2, old", "3, old", "4, new", "5, new"})
    void crashDuringRestoreLeavesOldOrNewStateIntact(int steps, String left) throws Exception {
        put("a", "new");
        Path copy = dir.resolve("copy");
        engine.checkpoint(copy);
        put("a", "old");
        engine.close();
        Path state = dir.resolve("state");
        Path incoming = dir.resolve("state.incoming");
        Path replaced = dir.resolve("state.replaced");
        if (steps == 1) {
            Files.createDirectory(incoming);
            Files.copy(copy.resolve("CURRENT"), incoming.resolve("CURRENT"));
        } else {
            Files.move(copy, incoming);
        }
        if (steps > 2) {
            Files.move(state, replaced);
        }
        if (steps > 3) {
            Files.move(incoming, state);
        }
        if (steps > 4) {
            Files.delete(replaced.resolve("CURRENT"));
        }

        engine = open(state);

        assertThat(engine.get(Bucket.KV, bytes("a"))).isEqualTo(bytes(left));
        assertThat(incoming).doesNotExist();
        assertThat(replaced).doesNotExist();
    }

    @Test
    void restoreInvalidatesOpenSnapshots() {
        put("a", "1");
        engine.checkpoint(dir.resolve("copy"));
        try (EngineSnapshot snapshot = engine.snapshot()) {
            engine.restore(dir.resolve("copy"));

            assertThatThrownBy(() -> snapshot.get(Bucket.KV, bytes("a"))).isInstanceOf(EngineException.class);
            assertThatThrownBy(() -> snapshot.cursor(Bucket.KV, null, null)).isInstanceOf(EngineException.class);
        }
        assertThat(engine.get(Bucket.KV, bytes("a"))).isEqualTo(bytes("1"));
    }

    @Test
    void compactionDoesNotBlockRestore() throws Exception {
        fillTables();
        engine.checkpoint(dir.resolve("copy"));

        compactWhile(() -> engine.restore(dir.resolve("copy")));

        engine.compact();
        assertThat(engine.get(Bucket.KV, bytes("k0"))).isNotNull();
    }

    @Test
    void compactionDoesNotBlockClose() throws Exception {
        fillTables();

        compactWhile(engine::close);
    }

    /** Writes overlapping SST files that take a while to compact. */
    private void fillTables() {
        engine.close();
        engine = RocksEngine.open(dir.resolve("large"), new EngineConfig(128 << 20, 96 << 20, 4096, 2));
        Random random = new Random(1);
        byte[] value = new byte[4000];
        for (int table = 0; table < 3; table++) {
            EngineBatch batch = engine.newBatch();
            for (int i = table; i < 18_000; i += 3) {
                random.nextBytes(value);
                batch.put(Bucket.KV, bytes("k" + i), value);
            }
            engine.write(batch);
            engine.flush();
        }
    }

    private void compactWhile(Runnable end) throws InterruptedException {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread compacting = new Thread(engine::compact);
        compacting.setUncaughtExceptionHandler((thread, thrown) -> failure.set(thrown));
        compacting.start();
        while (compacting.isAlive() && ((RocksEngine) engine).guard().users() == 0) {
            Thread.onSpinWait();
        }
        end.run();
        compacting.join();

        assertThat(failure.get()).isInstanceOf(EngineException.class).hasMessageContaining("compact failed");
    }

    /** A range read does this when it scans keys in one bucket and looks up their older versions in another. */
    @Test
    void cursorOwnerCanLookUpKeysWhileRestoreWaits() throws Exception {
        put("a", "1");
        engine.checkpoint(dir.resolve("copy"));
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread restoring = new Thread(() -> engine.restore(dir.resolve("copy")));
        restoring.setUncaughtExceptionHandler((thread, thrown) -> failure.set(thrown));
        try (Cursor cursor = engine.cursor(Bucket.KV, null, null)) {
            restoring.start();
            while (restoring.isAlive() && restoring.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
            assertThat(cursor.next()).isTrue();
            assertThat(engine.get(Bucket.KV, cursor.key())).isEqualTo(bytes("1"));
        }
        restoring.join();

        assertThat(failure.get()).isNull();
        assertThat(engine.get(Bucket.KV, bytes("a"))).isEqualTo(bytes("1"));
    }
}
