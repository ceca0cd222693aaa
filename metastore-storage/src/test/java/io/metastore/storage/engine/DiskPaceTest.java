package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

class DiskPaceTest {
    @TempDir
    Path directory;

    @Test
    void throttlesIoOnlyDuringDefragmentation() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            database.compact(() -> Long.MAX_VALUE);

            assertWasThrottledThenRestored();
        }
    }

    @Test
    void restoresFullSpeedAfterFailedDefragmentation() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            database.compactions.setCanceled(true);
            assertThatThrownBy(() -> database.compact(() -> Long.MAX_VALUE)).isInstanceOf(RocksDBException.class);

            assertWasThrottledThenRestored();
        }
    }

    /** RocksDB writes its options to a new file at each change, and keeps the last two. */
    private void assertWasThrottledThenRestored() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> options = files.filter(
                            file -> file.getFileName().toString().startsWith("OPTIONS-"))
                    .sorted()
                    .toList();
            assertThat(options).hasSize(2);
            assertThat(options.get(0))
                    .content()
                    .contains("compaction_readahead_size=131072", "strict_bytes_per_sync=true");
            assertThat(options.get(1))
                    .content()
                    .contains("compaction_readahead_size=2097152", "strict_bytes_per_sync=false");
        }
    }
}
