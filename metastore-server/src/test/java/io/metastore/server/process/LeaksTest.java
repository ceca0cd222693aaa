package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the leak scan that runs when a member is closed. */
class LeaksTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-----BEGIN EC PRIVATE KEY-----",
                "$2a$10$aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
                "eyJhbGciOiJIUzI1NiJ9.eyJ1IjoxfQ.c2ln",
                "sssvIpwfnLAcWAQH.9"
            })
    void findsSecretInLog(String secret) {
        assertThat(Leaks.inLog("{\"msg\":\"" + secret + "\"}")).hasSize(1);
    }

    @Test
    void findsDirectoryAccessibleToOtherUsers() throws Exception {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x---"));
        assertThat(Leaks.byMode(directory)).hasSize(1);
    }

    @Test
    void findsWordInFile() throws Exception {
        Files.writeString(Files.createDirectory(directory.resolve("raft")).resolve("log"), "\0\u00ffsesame\0");
        assertThat(Leaks.inFiles(directory, List.of("sesame", "other"))).hasSize(1);
    }
}
