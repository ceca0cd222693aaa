package io.metastore.embedded;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.internal.setup.TempDirectory;
import io.metastore.embedded.testing.Ports;
import io.metastore.server.internal.base.files.FileTrees;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Hosts delete old files from their temporary directory. */
@Tag("long")
class TemporaryFilesTest {
    private static final String SNAPSHOTS = "etcd_debugging_snap_save_total_duration_seconds_count";

    @TempDir
    Path parent;

    /** The member has the settings of {@code inMemory()}, and a directory that the test can find. */
    @Test
    @DisabledOnOs(OS.WINDOWS)
    void memberWithoutFsyncSurvivesTheDeletionOfItsDirectory() throws Exception {
        Path directory = parent.resolve("member");
        URI url = Ports.freeUrl();
        try (MetaStore store = MetaStore.inMemory(directory)
                .listen(url)
                .flags("--unsafe-no-fsync", "--snapshot-count=100")
                .start()) {
            store.client().put("setting", "value");
            for (int round = 0; round < 2; round++) {
                int snapshots = Checks.metric(url, SNAPSHOTS, "");
                FileTrees.delete(Files.move(directory, parent.resolve("cleaned")));

                for (int i = 0; i < 400; i++) {
                    store.client().put("key", new byte[50_000]);
                }

                await(() -> Checks.metric(url, SNAPSHOTS, "") > snapshots);
            }
            assertThat(store.client().get("setting").map(KeyValue::value)).contains("value");
        }
    }

    @Test
    void touchRenewsEveryFileAndDirectory() throws IOException {
        Path file =
                Files.createFile(Files.createDirectory(parent.resolve("log")).resolve("segment"));
        List<Path> all = List.of(parent, file.getParent(), file);
        FileTime old = FileTime.fromMillis(1_000_000_000_000L);
        for (Path path : all) {
            Files.getFileAttributeView(path, BasicFileAttributeView.class).setTimes(old, old, null);
        }

        new TempDirectory(parent).touch();

        for (Path path : all) {
            BasicFileAttributes times = Files.readAttributes(path, BasicFileAttributes.class);
            assertThat(List.of(times.lastModifiedTime(), times.lastAccessTime()))
                    .allMatch(time -> time.compareTo(old) > 0);
        }
    }
}
