package io.metastore.server.internal.member.startup;

import io.metastore.raft.RaftNode;
import io.metastore.raft.RaftSeed;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.replication.Applier;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the memory engine from the state that an earlier run with RocksDB, a restore or an import has left, so that the
 * start-up checks see that state. The opposite switch needs no such step: Raft loads the snapshot and replays the log.
 */
final class MemoryEngineSwitch {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryEngineSwitch.class);
    private static final long SNAPSHOT_TIMEOUT_SECONDS = 60;

    private MemoryEngineSwitch() {}

    /** Changes no file. */
    static KvEngine open(DataDirectory data, long shareBytes) throws IOException {
        MemoryEngine engine = new MemoryEngine();
        Optional<Path> state = storedState(data);
        if (state.isPresent()) {
            LOG.info("loading the stored state into the memory storage engine dir={}", state.get());
            engine.restore(state.get());
            HeapSpaceGuard.requireFit(engine, shareBytes, "the data in " + state.get());
        }
        return engine;
    }

    private static Optional<Path> storedState(DataDirectory data) throws IOException {
        // Without RocksDB, the Raft snapshot and log may suffice. If they are missing, the restore refuses the start.
        if (hasRocksState(data) && (DependencyCheck.hasRocksDb() || !RaftNode.hasTakenPart(data.raft()))) {
            return Optional.of(data.state());
        }
        return Files.exists(data.raft().resolveSibling("restored-from"))
                ? RaftSeed.unusedState(data.raft()).map(Applier::stateIn)
                : Optional.empty();
    }

    /** Replaces the RocksDB state, which would go stale, by a new Raft snapshot. */
    static void finish(DataDirectory data, KvEngine engine, RaftNode raft) throws IOException, InterruptedException {
        Path obsolete = data.state().resolveSibling("state.obsolete");
        FileTrees.delete(obsolete);
        if (engine instanceof MemoryEngine && hasRocksState(data)) {
            try {
                raft.snapshotNow().get(SNAPSHOT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (ExecutionException | TimeoutException failure) {
                LOG.warn("keeping the rocksdb state until the next start, because no snapshot replaces it", failure);
                return;
            }
            // A crash must not leave half a database under the name of the state.
            Files.move(data.state(), obsolete, StandardCopyOption.ATOMIC_MOVE);
            Fsync.force(obsolete.resolveSibling("."));
            FileTrees.delete(obsolete);
        }
    }

    private static boolean hasRocksState(DataDirectory data) {
        return Files.exists(data.state().resolve("CURRENT"));
    }
}
