package io.metastore.server.internal.member.startup;

import io.metastore.raft.FatalHandler;
import io.metastore.raft.RaftNode;
import io.metastore.raft.ReadBarrier;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.member.metrics.EngineMetrics;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.watch.WatchHub;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Phase 2 of a start: the state is open, and the keys for authentication are loaded.
 *
 * <p>On disk, in addition to {@link Locked}: RocksDB may have created or recovered the state database, and an
 * interrupted compaction may be running again. This phase writes no identity and no Raft file.
 */
record Opened(
        Locked locked,
        Instrumentation instrumentation,
        KvEngine engine,
        StateMachine state,
        long maxReadBytes,
        WatchHub hub,
        ExpiryQueue expiry,
        CompletableFuture<ReadBarrier> reads,
        AuthServices auth) {
    private static final Logger LOG = LoggerFactory.getLogger(Opened.class);

    /** Runs this phase. */
    static Opened openStorage(Locked locked) throws StartException, IOException {
        StartContext context = locked.context();
        ServerConfig config = context.config();
        Closer closer = context.closer();
        // The check, and the wait for the other members' imports, can take minutes.
        if (config.corruptionChecks().atStart() || locked.data().marks().isNewlyImported()) {
            locked.startProbes();
        }
        Instrumentation instrumentation = Instrumentation.start(config.slow().apply(), context.threads());

        KvEngine engine = closer.register(openEngine(config, context.memory(), locked.data()));
        context.abandonOnFatalError(engine);
        MvccConfig storeConfig = context.memory().store();
        StateMachine state = closer.register(StateMachine.open(engine, storeConfig));
        LOG.debug("state opened revision={} appliedIndex={}", state.store().currentRevision(), state.appliedIndex());
        if (!config.corruptionChecks().compactionsEvery().isZero()) {
            state.store().compactor().hashAll();
        }
        state.store().compactor().start();
        WatchHub hub = startWatchHub(context, state);
        ExpiryQueue expiry = new ExpiryQueue(System::nanoTime);
        state.leases().addListener(expiry);
        EngineMetrics.bind(instrumentation.metrics(), engine);

        CompletableFuture<ReadBarrier> reads = new CompletableFuture<>();
        AuthServices auth =
                AuthServices.start(config, state, reads, context.threads(), instrumentation.metrics(), closer);
        return new Opened(locked, instrumentation, engine, state, storeConfig.maxReadBytes(), hub, expiry, reads, auth);
    }

    private static KvEngine openEngine(ServerConfig config, MemoryBudget memory, DataDirectory data)
            throws IOException, StartException {
        if (config.storage().engine() == ServerConfig.StorageEngine.MEMORY) {
            return MemoryEngineSwitch.open(data, memory.engineBytes());
        }

        return RocksEngine.open(data.state(), EngineSettings.of(config, memory.engineBytes()));
    }

    private static WatchHub startWatchHub(StartContext context, StateMachine state) {
        FatalHandler fatal = context.fatal();
        WatchHub hub = WatchHub.start(
                state.store(),
                context.memory().watches(),
                context.threads().factory("catch-up"),
                cause -> fatal.fatal("watch hub", cause));
        context.closer().register(hub);
        state.addListener(hub);
        return hub;
    }

    /** Hands Raft's read barrier to the authentication services, which were built before Raft started. */
    void raftStarted(RaftNode raft) {
        reads.complete(raft.reads());
    }

    StartContext context() {
        return locked.context();
    }

    DataDirectory data() {
        return locked.data();
    }
}
