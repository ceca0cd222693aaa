package io.metastore.server.internal.features.backup.continuous;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.sun.management.ThreadMXBean;
import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;

/** Even with valid checksums, the lengths in an increment must not make its reader allocate more than the file has. */
class IncrementFuzzTest {
    @TempDir
    static Path directory;

    static Stream<byte[]> seeds() {
        return Stream.of(3, 4, -1, 100 << 20, Integer.MAX_VALUE).map(IncrementFuzzTest::threeBytesWithLength);
    }

    @MethodSource("seeds")
    @FuzzTest
    void increment(byte[] entries) throws IOException {
        Increment increment = sealed(entries);
        long before = allocatedBytes();
        try {
            increment.verify().forEach(entry -> true);
        } catch (IOException refused) {
            assertThat(refused.getMessage()).isNotBlank();
        }
        assertThat(allocatedBytes() - before).isLessThan((4 << 20) + 20L * entries.length);
    }

    @Test
    void entryMayEndWithTheBodyButNotAfterIt() throws IOException {
        List<AppliedEntry> read = new ArrayList<>();
        sealed(threeBytesWithLength(3)).verify().forEach(read::add);

        assertThat(read).map(entry -> entry.data().remaining()).containsExactly(3);
        assertThatThrownBy(() -> sealed(threeBytesWithLength(4)).verify().forEach(read::add))
                .hasMessageContaining("past the end");
    }

    private static byte[] threeBytesWithLength(int length) {
        return ByteBuffer.allocate(Position.BYTES + Integer.BYTES + 3)
                .putInt(Position.BYTES, length)
                .array();
    }

    /** Adds the header, and a footer with the checksums that the fuzzer would never find. */
    private static Increment sealed(byte[] entries) throws IOException {
        int body = 8 + entries.length;
        int footer = 2 * Position.BYTES + 3 * Long.BYTES + Integer.BYTES;
        ByteBuffer file = ByteBuffer.allocate(body + footer + Integer.BYTES)
                .put("MSBK".getBytes(UTF_8))
                .putInt(1)
                .put(entries);
        file.putInt(crc(file.slice(0, body))).putInt(body + footer, crc(file.slice(body, footer)));
        return new Increment(Location.of(Files.write(directory.resolve(Increment.name(1)), file.array())));
    }

    private static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
