package io.metastore.server.bootstrap;

import io.metastore.raft.RaftNode;
import io.metastore.server.data.DataDirectory;
import io.metastore.server.files.FileTrees;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the memory engine from the RocksDB state that an earlier run, a restore or an import has left, so that the
 * start-up checks see that state. The opposite switch needs no such step: Raft loads the snapshot and replays the log.
 */
final class MemoryEngineSwitch {
    private static final Logger LOG = LoggerFactory.getLogger(MemoryEngineSwitch.class);

    private MemoryEngineSwitch() {}

    /** Changes no file. */
    static KvEngine open(DataDirectory data) {
        KvEngine engine = new MemoryEngine();
        // Without RocksDB, the Raft snapshot and log may suffice. If they are missing, the restore refuses the start.
        if (hasRocksState(data) && (DependencyCheck.hasRocksDb() || !RaftNode.hasTakenPart(data.raft()))) {
            LOG.info("loading the rocksdb state into the memory storage engine dir={}", data.state());
            engine.restore(data.state());
        }
        return engine;
    }

    /** Deletes the RocksDB state, which would go stale. Call it after Raft has accepted its snapshot and log. */
    static void finish(DataDirectory data, KvEngine engine) throws IOException {
        Path obsolete = data.state().resolveSibling("state.obsolete");
        FileTrees.delete(obsolete);
        if (engine instanceof MemoryEngine && hasRocksState(data)) {
            // A crash must not leave half a database under the name of the state.
            Files.move(data.state(), obsolete, StandardCopyOption.ATOMIC_MOVE);
            DataDirectory.force(obsolete.resolveSibling("."));
            FileTrees.delete(obsolete);
        }
    }

    private static boolean hasRocksState(DataDirectory data) {
        return Files.exists(data.state().resolve("CURRENT"));
    }
}
