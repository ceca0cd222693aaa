package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts members on data directories of another owner and with unusual names. */
@Timeout(180)
class VolumeIT {
    @TempDir
    Path directory;

    /** Root without CAP_FOWNER can write to another owner's directory but not chmod it, like a pod with an fsGroup. */
    @Test
    void startsOnAWritableDirectoryOfAnotherOwner() throws Exception {
        Binaries.needForFault(Files.getAttribute(directory, "unix:uid").equals(0), "needs root");
        Path data = Files.createDirectory(directory.resolve("data"));
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxr-x"));
        Files.setAttribute(data, "unix:uid", 64123);
        Program program = through(Binaries.tool("setpriv").toString(), "--bounding-set=-fowner", "--inh-caps=-fowner");

        try (ProcessMember member = new ProcessMember(program, data).start()) {
            assertThat(member.log()).contains("cannot restrict directory to its owner");
            assertThat(Files.getPosixFilePermissions(data.resolve("member")))
                    .isEqualTo(PosixFilePermissions.fromString("rwx------"));
            assertThat(data.resolve("member/wal")).isDirectory();
            // Closing the member checks the mode of its data directory.
            Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx------"));
        }
    }

    @Test
    void snapshotsAndRestartsOnAPathWithSpecialCharacters() throws Exception {
        Program program = withDataDir("missing/../a b:%%s#?*;=\\t\\303\\244\\360\\237\\230\\200/")
                .withFlags("--snapshot-count=1");
        try (ProcessMember member = new ProcessMember(program, directory.resolve("unused")).start()) {
            String endpoint = "--endpoints=" + member.endpoint();
            ToolRun.of(directory, Binaries.etcdctl(), endpoint, "--command-timeout=30s", "put", "k", "v")
                    .output();
            Eventually.await(Duration.ofSeconds(60), member::logTail, () -> member.snapshotsTaken() > 0);
            member.stop();
            member.start();

            assertThat(ToolRun.of(directory, Binaries.etcdctl(), endpoint, "--command-timeout=30s", "get", "k")
                            .output())
                    .isEqualTo("k\nv\n");
            assertThat(member.dataDir()).doesNotExist();
        }
    }

    @Test
    void pathThatIsNotUtf8IsRefused() {
        try (ProcessMember member = new ProcessMember(withDataDir("\\344"), directory.resolve("unused"))) {
            assertThat(member.startRefused()).contains("not valid UTF-8: pass a symlink");
        }
    }

    /** The shell's printf produces the directory name, so that this JVM's locale does not matter. */
    private Program withDataDir(String printfFormat) {
        return through(
                "sh", "-c", "exec \"$@\" --data-dir=\"$0/$(printf '" + printfFormat + "')\"", directory.toString());
    }

    private static Program through(String... wrapper) {
        Program ours = Binaries.metastore();
        return new Program(
                ours.name(),
                Stream.concat(Stream.of(wrapper), ours.command().stream()).toList(),
                ours.environment());
    }
}
