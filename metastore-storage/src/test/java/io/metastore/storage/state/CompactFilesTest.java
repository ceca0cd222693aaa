package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.mvcc.MvccConfig;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompactFilesTest {
    private Path engineDirectory;
    private int rewrites;

    @Test
    void rewriteWaitsForFreeDiskSpace(@TempDir Path directory) {
        try (KvEngine engine = observed(new MemoryEngine());
                StateMachine state = StateMachine.open(engine, MvccConfig.forHeap(64 << 20))) {
            engineDirectory = directory.resolve("missing"); // a missing directory has no usable space
            assertThatThrownBy(state::compactFiles).hasMessageContaining("free disk space");
            assertThat(rewrites).isZero();

            engineDirectory = directory;
            state.compactFiles();
            assertThat(rewrites).isOne();
        }
    }

    @Test
    void defragmentationFailsWithoutRewritingOnAFullDisk(@TempDir Path directory) {
        try (KvEngine engine = observed(RocksEngine.open(directory, EngineConfig.DEFAULT));
                StateMachine state = StateMachine.open(engine, MvccConfig.forHeap(64 << 20))) {
            engineDirectory = directory.resolve("missing");
            assertThatThrownBy(state::defragment).isInstanceOf(DiskSpaceException.class);
            assertThat(rewrites).isZero();

            engineDirectory = directory;
            state.defragment();
            assertThat(rewrites).isOne();
        }
    }

    private KvEngine observed(KvEngine engine) {
        return (KvEngine) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KvEngine.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("compact")) {
                        rewrites++;
                    }
                    return method.getName().equals("directory") ? engineDirectory : method.invoke(engine, arguments);
                });
    }
}
