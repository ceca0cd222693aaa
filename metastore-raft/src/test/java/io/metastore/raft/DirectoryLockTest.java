package io.metastore.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.ProcessBuilder.Redirect;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class DirectoryLockTest {
    private static final int LOCKED = 10;
    private static final int REFUSED = 11;

    @TempDir
    Path directory;

    /** Under POSIX, closing any descriptor of a file releases the process's lock on that file. */
    @Test
    void failedAcquireDoesNotReleaseTheLock() throws Exception {
        Path dir = Files.createDirectory(directory.resolve("dir"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), dir);
        DirectoryLock held = DirectoryLock.acquire(dir);
        for (Path same : new Path[] {dir, link}) {
            assertThatThrownBy(() -> DirectoryLock.acquire(same)).isInstanceOf(RaftStartException.class);
        }
        URL[] classes = {
            DirectoryLock.class.getProtectionDomain().getCodeSource().getLocation()
        };
        try (URLClassLoader other = new URLClassLoader(classes, ClassLoader.getPlatformClassLoader())) {
            assertThat(other.loadClass(DirectoryLock.class.getName())
                            .getMethod("tryAcquire", Path.class)
                            .invoke(null, dir))
                    .isNull();
        }

        assertThat(anotherProcess(dir)).isEqualTo(REFUSED);

        held.close();
        assertThat(anotherProcess(dir)).isEqualTo(LOCKED);
    }

    @Test
    void secondCloseDoesNotReleaseTheNextOwnersLock() throws Exception {
        DirectoryLock first = DirectoryLock.acquire(directory);
        first.close();
        DirectoryLock next = DirectoryLock.acquire(directory);

        first.close();

        assertThat(DirectoryLock.tryAcquire(directory)).isNull();
        next.close();
    }

    private static int anotherProcess(Path dir) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        OtherProcess.class.getName(),
                        dir.toString())
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.DISCARD)
                .start();
        try {
            assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
            return process.exitValue();
        } finally {
            process.destroyForcibly();
        }
    }

    static final class OtherProcess {
        public static void main(String[] args) throws Exception {
            System.exit(DirectoryLock.tryAcquire(Path.of(args[0])) == null ? REFUSED : LOCKED);
        }
    }
}
