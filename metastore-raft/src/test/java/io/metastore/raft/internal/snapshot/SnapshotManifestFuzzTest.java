package io.metastore.raft.internal.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;

/** A manifest comes from a peer. Every input must be rejected or name only files inside its snapshot. */
class SnapshotManifestFuzzTest {

    private static final Path SNAPSHOT = Path.of("/data/snapshot");

    static Stream<byte[]> seeds() {
        return Stream.of("state/CURRENT", "state/../../CURRENT", "/etc/passwd")
                .map(name -> "metastore-snapshot 1\nindex 7\nterm 2\nfile 0000abcd 16 %s\n".formatted(name))
                .map(text -> text.getBytes(UTF_8));
    }

    @Test
    void replaysSavedFuzzCorpus() throws IOException {
        for (String line : Files.readAllLines(Path.of("src/test/corpus/manifest.base64"))) {
            assertThatCode(() -> manifest(Base64.getDecoder().decode(line)))
                    .as(line)
                    .doesNotThrowAnyException();
        }
    }

    @MethodSource("seeds")
    @FuzzTest
    void manifest(byte[] body) {
        SnapshotManifest manifest;
        long before = allocatedBytes();
        try {
            manifest = SnapshotManifest.parse(sealed(body), "manifest");
        } catch (IOException refused) {
            return;
        } finally {
            assertThat(allocatedBytes() - before).isLessThan((4 << 20) + 200L * body.length);
        }
        assertThat(manifest.files().keySet())
                .allMatch(name -> SNAPSHOT.resolve(name).normalize().startsWith(SNAPSHOT));
    }

    /** Adds a valid checksum. The fuzzer would never find one, and so never reach the code after the check. */
    private static byte[] sealed(byte[] body) {
        CRC32C crc = new CRC32C();
        crc.update(body);
        byte[] end = "end %08x\n".formatted(crc.getValue()).getBytes(UTF_8);
        return ByteBuffer.allocate(body.length + end.length).put(body).put(end).array();
    }

    @Test
    void oversizedManifestIsRefusedUnread(@TempDir Path snapshot) throws IOException {
        Files.write(snapshot.resolve(SnapshotManifest.FILE_NAME), new byte[(4 << 20) + 1]);

        assertThatCode(() -> SnapshotManifest.read(snapshot)).hasMessageContaining("exceeds 4194304 bytes");
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
