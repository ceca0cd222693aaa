package io.metastore.server.internal.member.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.server.internal.replication.Applier;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.replication.MembershipOrder;
import io.metastore.server.internal.replication.OfflinePeers;
import io.metastore.server.internal.replication.OwnProposals;
import io.metastore.server.internal.replication.ProposalGate;
import io.metastore.server.internal.replication.Proposer;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.TimeoutCause;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.DiskSpaceException;
import io.metastore.storage.state.StateMachine;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class StoreAdminTest {
    private static final Duration BOUND = Duration.ofSeconds(30);

    @TempDir
    Path dir;

    private volatile boolean diskFull;

    @Test
    void wipeFreesTheQuotaOnAFullDisk() throws Exception {
        try (KvEngine engine = onDisk(new MemoryEngine());
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            state.store().compactor().start();
            var own = new OwnProposals(1, 64L << 20);
            var metrics = new RequestMetrics(new Metrics());
            var quota = state.quota(0);
            var applier = new Applier(state, own, new SlowApplies(BOUND), metrics, Long.MAX_VALUE);
            var config = RaftConfig.of("wipe", 1, List.of(1L), dir, new OfflinePeers());
            try (RaftNode raft = RaftNode.start(config, applier, (what, cause) -> {});
                    Proposer proposer = new Proposer(
                            raft,
                            null,
                            own,
                            new TimeoutCause(raft, null, 1, BOUND),
                            1,
                            1,
                            1 << 20,
                            LoopContext.shared(Runnable::run),
                            BOUND,
                            metrics,
                            GlobalEventExecutor.INSTANCE,
                            new ProposalGate(state),
                            new MembershipOrder())) {
                Eventually.await(BOUND, () -> "an entry is applied", () -> raft.appliedIndex() > 1);
                proposer.submit(new Command.Put(Requests.put("k", new byte[100_000])))
                        .get();
                long before = state.dbSize();
                diskFull = true;

                var admin = new StoreAdmin(new Replica(1, state, quota, applier, null, raft, proposer, null, null));
                admin.wipe(List.of(admin), 0);

                assertThat(state.store().liveKeys()).isZero();
                assertThat(state.dbSize()).isLessThan(before);
                assertThatThrownBy(state::defragment).isInstanceOf(DiskSpaceException.class);
            }
        }
    }

    /** Simulates a full disk while {@code diskFull} is set: the engine reports a missing directory, with no space. */
    private KvEngine onDisk(KvEngine engine) {
        return (KvEngine) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {KvEngine.class},
                (proxy, method, arguments) -> diskFull && method.getName().equals("directory")
                        ? dir.resolve("missing")
                        : method.invoke(engine, arguments));
    }
}
