package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.internal.runtime.FatalErrors;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AppliedStateSnapshotReaderTest {

    private final FatalErrors fatal = new FatalErrors((description, cause) -> {}, () -> {});

    private SnapshotReader reader() {
        CounterMachine machine = new CounterMachine();
        machine.appliedEmpty(7, 2);
        return AppliedStateSnapshotReader.orSnapshot(null, machine, fatal);
    }

    private static SnapshotMeta loadOnAnotherThread(SnapshotReader reader) {
        return CompletableFuture.supplyAsync(reader::load, task -> new Thread(task).start())
                .join();
    }

    @Test
    void returnsTheSnapshotThenTheStateAndNothingMore() {
        SnapshotReader reader = reader();
        assertThat(reader.load().getLastIncludedIndex()).isZero();
        assertThat(loadOnAnotherThread(reader).getLastIncludedIndex()).isEqualTo(7);
        assertThat(fatal.hasFailed()).isFalse();

        assertThat(loadOnAnotherThread(reader)).isNull();
        assertThat(fatal.cause()).hasMessageContainingAll("jraft-core is not supported", "call 3");
    }

    @Test
    void failsIfAnotherThreadLoadsFirst() {
        assertThat(loadOnAnotherThread(reader())).isNull();
        assertThat(fatal.cause()).hasMessageContaining("call 1");
    }

    @Test
    void failsIfTheStartingThreadLoadsTwice() {
        SnapshotReader reader = reader();
        reader.load();
        assertThat(reader.load()).isNull();
        assertThat(fatal.cause()).hasMessageContaining("call 2");
    }

    @Test
    void failsIfTheApplyThreadNeverLoads() throws IOException {
        try (SnapshotReader reader = reader()) {
            reader.load();
        }
        assertThat(fatal.cause()).hasMessageContaining("closed after 1");
    }
}
