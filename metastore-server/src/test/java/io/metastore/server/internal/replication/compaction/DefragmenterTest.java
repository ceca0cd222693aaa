package io.metastore.server.internal.replication.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.server.internal.replication.Applier;
import io.metastore.server.internal.replication.OfflinePeers;
import io.metastore.server.internal.replication.OwnProposals;
import io.metastore.server.process.Eventually;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.DiskSpaceException;
import io.metastore.storage.state.StateMachine;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("long")
class DefragmenterTest {
    @TempDir
    Path dir;

    private volatile BooleanSupplier diskFull = () -> false;
    private int rewrites;

    @Test
    void aFullDiskIsReportedAfterTheSnapshotIsReplaced() throws Exception {
        try (KvEngine engine = observed(new MemoryEngine());
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);
                RaftNode raft = start(state)) {
            diskFull = () -> true;

            assertThatThrownBy(new Defragmenter(state, raft, () -> {})::defragment)
                    .isInstanceOf(DiskSpaceException.class);

            assertThat(rewrites).isZero();
            assertThat(raft.snapshotBytes()).isPositive();
        }
    }

    @Test
    void theRewriteUsesTheSpaceThatANewSnapshotFrees() throws Exception {
        try (KvEngine engine = observed(new MemoryEngine());
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);
                RaftNode raft = start(state)) {
            diskFull = () -> raft.snapshotBytes() == 0;

            new Defragmenter(state, raft, () -> {}).defragment();

            assertThat(rewrites).isOne();
        }
    }

    private RaftNode start(StateMachine state) throws Exception {
        var slow = new SlowApplies(Duration.ofSeconds(1));
        var metrics = new RequestMetrics(new Metrics());
        RaftNode raft = RaftNode.start(
                RaftConfig.of("defrag", 1, List.of(1L), dir, new OfflinePeers()),
                new Applier(state, new OwnProposals(1, 64L << 20), slow, metrics, Long.MAX_VALUE),
                (what, cause) -> {});
        Eventually.await(Duration.ofSeconds(30), () -> "an entry is applied", () -> raft.appliedIndex() > 1);
        return raft;
    }

    private KvEngine observed(KvEngine engine) {
        return (KvEngine) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KvEngine.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("compact")) {
                        rewrites++;
                    }
                    return method.getName().equals("directory") && diskFull.getAsBoolean()
                            ? dir.resolve("missing") // a missing directory has no usable space
                            : method.invoke(engine, arguments);
                });
    }
}
