package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineChangeTest {
    @Test
    void inMemoryAndOnDiskOpenEachOthersDirectory(@TempDir Path directory) throws Exception {
        int keys = 0;
        for (boolean inMemory : List.of(true, false, true)) {
            var builder = inMemory ? MetaStore.inMemory(directory) : MetaStore.onDisk(directory);
            try (MetaStore store = builder.flags("--snapshot-count=5").start()) {
                assertThat(store.client().scan("k").count()).isEqualTo(keys);
                do {
                    store.client().put("k" + keys++, "v");
                } while (!hasSnapshotWith(directory, inMemory ? "memory.dump" : "CURRENT"));
            }
        }
    }

    private static boolean hasSnapshotWith(Path directory, String file) {
        return directory
                        .resolve("member/raft/snapshot")
                        .toFile()
                        .listFiles(snapshot -> snapshot.getName().startsWith("snapshot_")
                                && snapshot.toPath()
                                        .resolve("state/state")
                                        .resolve(file)
                                        .toFile()
                                        .exists())
                        .length
                > 0;
    }
}
