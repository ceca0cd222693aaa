package io.metastore.server.internal.process.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.metastore.server.config.LogConfig;
import io.metastore.server.config.value.LogRotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

@Timeout(20)
class LogSetupTest {
    @TempDir
    Path directory;

    @AfterEach
    void logAsTestsDo() throws Exception {
        TestLogging.restore();
    }

    private static void apply(String level, String... outputs) throws IOException {
        LogSetup.apply(new LogConfig(level, LogConfig.Format.CONSOLE, List.of(outputs), Optional.empty()));
    }

    private static void logOneOfEach(String logger) {
        Logger log = LoggerFactory.getLogger(logger);
        log.debug("D");
        log.info("I");
        log.warn("W");
        log.error("E");
        log.error(Fatal.MARKER, "F");
    }

    private static String written(Path file) throws IOException {
        return String.join(
                "",
                Files.readAllLines(file).stream()
                        .map(line -> line.substring(line.length() - 1))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({"debug, DIWEF", "info, IWEF", "warn, WEF", "error, EF", "panic, F", "fatal, F"})
    void messagesBelowTheLevelAreDropped(String level, String expected) throws Exception {
        Path file = directory.resolve("log");

        apply(level, file.toString());
        logOneOfEach("io.metastore.Any");

        assertThat(written(file)).isEqualTo(expected);
    }

    @Test
    void librariesAreNoMoreVerboseThanTheServer() throws Exception {
        Path file = directory.resolve("log");

        apply("debug", file.toString());
        logOneOfEach("io.netty.handler.codec.http2.Http2FrameLogger");
        apply("error", file.toString());
        logOneOfEach("io.grpc.Any");

        assertThat(written(file)).isEqualTo("WEFEF");
    }

    @Test
    void untrustedInputDoesNotFloodTheLog() throws Exception {
        Path file = directory.resolve("log");

        apply("info", file.toString());
        logOneOfEach("io.grpc.netty.NettyServerStream");

        assertThat(written(file)).isEqualTo("EF");
    }

    @Test
    void logIsAppendedToAllOutputs() throws Exception {
        Path one = Files.writeString(directory.resolve("one"), "X\n");
        Path two = directory.resolve("two");

        apply("error", one.toString(), two.toString());
        logOneOfEach("io.metastore.Any");

        assertThat(written(one)).isEqualTo("XEF");
        assertThat(written(two)).isEqualTo("EF");
    }

    @Test
    void fullFileIsRotatedIfConfigured() throws Exception {
        Path file = directory.resolve("log");
        LogRotation eachLine = new LogRotation(1, 0, 0, false, false);

        LogSetup.apply(
                new LogConfig("error", LogConfig.Format.CONSOLE, List.of(file.toString()), Optional.of(eachLine)));
        logOneOfEach("io.metastore.Any");

        assertThat(written(file)).isEqualTo("F");
        assertThat(directory).isDirectoryContaining("glob:**/log-*");
    }

    @Test
    void aFileThatCannotBeWrittenIsAnErrorAtStart() {
        String file = directory.resolve("no/such/log").toString();

        assertThatThrownBy(() -> apply("info", file))
                .isInstanceOf(IOException.class)
                .hasMessage("open %s: no such file or directory", file);
    }

    @Test
    void aFileThatCannotBeWrittenForAWhileIsTriedAgain() throws Exception {
        Path full = Path.of("/dev/full");
        assumeThat(full).exists();

        apply("info", full.toString());
        logOneOfEach("io.metastore.Any");

        var root = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        assertThat(root.getAppender(full.toString()).isStarted()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"software.amazon.awssdk.http.auth.aws.Signer", "org.apache.hc.client5.http.wire", "any.Library"})
    void noLibraryLogsItsHeadersAtDebug(String library) throws Exception {
        Path file = directory.resolve("log");

        apply("debug", file.toString());
        logOneOfEach(library);

        assertThat(written(file)).isEqualTo("WEF");
    }

    @Test
    void newFileIsPrivateAndAnExistingOneKeepsItsMode() throws Exception {
        Path created = directory.resolve("created");
        Path existing = Files.createFile(directory.resolve("existing"));
        Files.setPosixFilePermissions(existing, PosixFilePermissions.fromString("rw-r-----"));

        apply("info", created.toString(), existing.toString());

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(created)))
                .isEqualTo("rw-------");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(existing)))
                .isEqualTo("rw-r-----");
    }
}
