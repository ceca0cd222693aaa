package io.metastore.server.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A file has the same content whichever way it takes. */
@Timeout(60)
class LargeWritesTest {
    private static final int BLOCK = 4 << 10;
    private static final int BUFFER = 4 << 20;
    private static final int MUCH = 300_000;

    @TempDir
    Path directory;

    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private Path file;
    private long throughCache;

    @BeforeEach
    void makeFile() throws IOException {
        file = Files.createFile(directory.resolve("audit.log"));
    }

    private OutputStream open(OutputStream cached) throws IOException {
        OutputStream out = LargeWrites.to(file, cached, LargeWrites.newBuffer());
        assumeThat(out).as("the file system knows a way past the cache").isInstanceOf(LargeWrites.class);
        assumeThat(BLOCK % Files.getFileStore(file).getBlockSize()).isZero();
        return out;
    }

    private OutputStream open() throws IOException {
        return open(new FilterOutputStream(Files.newOutputStream(file, StandardOpenOption.APPEND)) {
            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                out.write(bytes, from, length);
                throughCache += length;
            }
        });
    }

    /** No part of it is like another that lies whole blocks away. */
    private void write(OutputStream out, int length) throws IOException {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) ((written.size() + i) % 251);
        }
        out.write(bytes);
        written.write(bytes);
    }

    @Test
    void whatWasWrittenIsThereAfterAFlush() throws Exception {
        List<Integer> lengths = List.of(
                1,
                BLOCK - 1,
                BLOCK,
                BLOCK + 1,
                MUCH,
                MUCH - MUCH % BLOCK,
                BUFFER - 1,
                BUFFER,
                BUFFER + 1,
                2 * BUFFER + MUCH);
        try (OutputStream out = open()) {
            for (int length : lengths) {
                write(out, length);
                out.flush();
                assertThat(Files.size(file)).isEqualTo(written.size());
                for (int rest = length; rest > 0; rest -= 61_000) {
                    write(out, Math.min(rest, 61_000));
                }
                out.flush();
                assertThat(Files.size(file)).isEqualTo(written.size());
            }
        }
        assertThat(Files.readAllBytes(file)).isEqualTo(written.toByteArray());
        assertThat(throughCache).as("all else went past it").isLessThan(MUCH);
    }

    @Test
    void whatOthersAppendStays() throws Exception {
        byte[] others = "of others\n".getBytes(UTF_8);
        try (OutputStream out = open()) {
            write(out, MUCH);
            Files.write(file, others, StandardOpenOption.APPEND);
            out.flush();
            write(out, MUCH);
        }
        assertThat(Files.readAllBytes(file))
                .hasSize(others.length + written.size())
                .startsWith(others)
                .endsWith(written.toByteArray());
    }

    @Test
    void aThreadThatIsInterruptedWritesAll() throws Exception {
        try (OutputStream out = open()) {
            write(out, MUCH);
            Thread.currentThread().interrupt();
            try {
                out.flush();
                write(out, MUCH);
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
        }
        assertThat(Files.readAllBytes(file)).isEqualTo(written.toByteArray());
    }

    @Test
    void whatCouldNotBeWrittenIsGivenUp() throws Exception {
        OutputStream full = new OutputStream() {
            @Override
            public void write(int octet) throws IOException {
                throw new IOException("No space left on device");
            }
        };
        OutputStream out = open(full);
        write(out, 1);
        assertThatThrownBy(out::flush).hasMessageContaining("No space");
        out.close();
    }
}
