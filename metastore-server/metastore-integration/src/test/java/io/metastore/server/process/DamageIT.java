package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member whose log was corrupted while it was down refuses to start, because it would lose acknowledged writes. It
 * reports the cause, and starts with all data once the log is restored. A running member exits if it finds its state
 * corrupt.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class DamageIT {

    private static final int WRITES = 300;
    private static final int EXIT_FATAL = 3;
    private static final int SMALL_CACHE_BYTES = 8 << 20;
    private static final int LARGE_VALUE_BYTES = 4000;
    private static final String MIDDLE = text(WRITES / 2);

    @TempDir
    Path directory;

    @TempDir
    static Path shared;

    private static ProcessMember member;

    @BeforeAll
    static void writeAndKill() throws IOException {
        member = new ProcessMember(Binaries.metastore(), shared.resolve("data")).start();
        ManagedChannel channel = member.channel();
        for (int i = 0; i < WRITES; i++) {
            TestClient.of(channel).waitingForReady().within(30).put("k" + i, text(i));
        }
        channel.shutdownNow();
        member.kill();
        FileTrees.copy(member.dataDir(), shared.resolve("intact"));
    }

    @BeforeEach
    void restoreIntactMember() throws IOException {
        member.runBy(Binaries.metastore());
        FileTrees.delete(member.dataDir());
        FileTrees.copy(shared.resolve("intact"), member.dataDir());
    }

    @AfterEach
    void tearDown() {
        if (member != null) {
            member.close();
        }
    }

    /** Simulates a copy or repair that keeps the file's length but fills its second half with zeros. */
    @Test
    void refusesALogWhoseSecondHalfIsBlank() throws IOException {
        assertRefusesToStartAfter(() -> {
            FilePosition middle = middle();
            try (RandomAccessFile file = new RandomAccessFile(middle.file().toFile(), "rw")) {
                long length = file.length();
                file.setLength(middle.offset());
                file.setLength(length);
            }
        });
    }

    @Test
    void refusesToStartWithoutLogSegment() throws IOException {
        assertRefusesToStartAfter(() -> Files.delete(middle().file()));
    }

    @Test
    void refusesToStartWithoutLog() throws IOException {
        assertRefusesToStartAfter(() -> FileTrees.delete(log()));
    }

    @Test
    void refusesToStartAndLogsCauseIfStateCannotBeOpened() throws IOException {
        Files.writeString(member.dataDir().resolve("member/state/CURRENT"), "something else");

        assertThat(member.startRefused())
                .contains("failed to start", "cannot open the state")
                .doesNotContain("Exception in thread");
    }

    /** A member must not keep serving once it knows that part of its state is unreadable. */
    @Test
    void exitsWhenReadFindsCorruptState() throws IOException {
        member.runBy(Binaries.metastore().withFlags("--storage-cache-bytes=" + SMALL_CACHE_BYTES));
        member.start();
        ManagedChannel channel = member.channel();
        overflowCache(channel);
        member.stop();
        member.start();
        for (Path file : FileTrees.files(member.dataDir().resolve("member/state"))) {
            if (file.toString().endsWith(".sst")) {
                flipThroughout(file);
            }
        }
        Eventually.await(Duration.ofSeconds(30), () -> "the member exits by itself", () -> {
            if (member.isAlive()) {
                readAllRevisions(channel);
            }
            return !member.isAlive();
        });
        channel.shutdownNow();

        assertThat(member.exitCode()).isEqualTo(EXIT_FATAL);
        assertThat(member.logOfThisStart()).contains("the state is damaged", "checksum mismatch");
    }

    private static void overflowCache(ManagedChannel channel) {
        byte[] incompressible = new byte[LARGE_VALUE_BYTES];
        Random random = new Random(1);
        for (int i = 0; i < 2 * SMALL_CACHE_BYTES / LARGE_VALUE_BYTES; i++) {
            random.nextBytes(incompressible);
            TestClient.of(channel).waitingForReady().within(30).put("large" + i, incompressible);
        }
    }

    /** Corrupts the file in place, because the member has it open. */
    private static void flipThroughout(Path file) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            for (long at = 0; at < open.length() / 2; at += 64) {
                open.seek(at);
                int before = open.read();
                open.seek(at);
                open.write(before ^ 0x01);
            }
        }
    }

    private static void readAllRevisions(ManagedChannel channel) {
        try {
            TestClient.of(channel).within(5).hash();
        } catch (StatusRuntimeException refused) {
            // Expected: the read fails as the member starts to exit.
        }
    }

    @Test
    void refusesASecondProcessOnTheSameDirectory() {
        member.start();
        try (ProcessMember second =
                new ProcessMember(Binaries.metastore(), member.dataDir(), directory.resolve("second.log"))) {
            assertThat(second.startRefused()).contains("in use by another process");
        }
        assertAllKeysPresent();
    }

    private interface Corruption {
        void apply() throws IOException;
    }

    private void assertRefusesToStartAfter(Corruption corruption) throws IOException {
        corruption.apply();

        String output = member.startRefused();

        String reason = output.lines().reduce((earlier, later) -> later).orElse("");
        System.out.println("refused: " + reason);
        assertThat(output)
                .containsIgnoringCase("log")
                .containsPattern("(?i)damage|corrupt|missing|shorter|ends at|lost");
        restoreIntactMember();
        member.start();
        assertAllKeysPresent();
    }

    private void assertAllKeysPresent() {
        long count = TestClient.of(member).waitingForReady().range("k", "l").getCount();
        assertThat(count).isEqualTo(WRITES);
    }

    private record FilePosition(Path file, long offset) {}

    /** Returns the position of the middle write in the log. */
    private FilePosition middle() throws IOException {
        byte[] wanted = MIDDLE.getBytes(StandardCharsets.UTF_8);
        for (Path file : FileTrees.files(log())) {
            String content = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
            int at = content.indexOf(new String(wanted, StandardCharsets.ISO_8859_1));
            if (at >= 0) {
                return new FilePosition(file, at);
            }
        }
        throw new AssertionError("no file of %s holds the value of a write".formatted(log()));
    }

    private Path log() {
        return member.dataDir().resolve("member/raft/log");
    }

    private static String text(int number) {
        return "value %05d ".formatted(number) + "x".repeat(100);
    }
}
