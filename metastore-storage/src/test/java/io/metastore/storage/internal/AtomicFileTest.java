package io.metastore.storage.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileTest {
    @TempDir
    Path directory;

    @Test
    void commitReplacesTheFileDespiteALeftoverFromACrash() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "old");
        Files.writeString(directory.resolve("file.tmp"), "a longer leftover");

        try (AtomicFile out = new AtomicFile(file)) {
            out.writeAll("new".getBytes(UTF_8));
            assertThat(file).hasContent("old");
            out.commit();
        }

        assertThat(file).hasContent("new");
        assertThat(directory.toFile().list()).containsExactly("file");
    }

    @Test
    void failedFsyncKeepsTheOldContent() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "old");

        try (AtomicFile out = new AtomicFile(file)) {
            out.channel().write(UTF_8.encode("new"));
            out.channel().close(); // as an interrupt does
            assertThatIOException().isThrownBy(out::commit);
        }

        assertThat(file).hasContent("old");
        assertThat(directory.toFile().list()).containsExactly("file");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void fileGetsThePermissionsOfTheTemporaryFile() throws IOException {
        Path file = Files.writeString(directory.resolve("file"), "old");
        Path temporary = Files.createFile(directory.resolve("private"), OwnerOnly.file(directory));

        try (AtomicFile out = new AtomicFile(file, temporary)) {
            out.commit();
        }

        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
}
