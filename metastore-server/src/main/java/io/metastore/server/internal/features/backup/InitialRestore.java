package io.metastore.server.internal.features.backup;

import static java.util.stream.Collectors.joining;

import io.metastore.server.config.ConfigException;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.storage.engine.EngineException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/** Restores a snapshot file during a member's start, with that member as the only one of the new cluster. */
public final class InitialRestore {
    private InitialRestore() {}

    /** Deletes what a killed restore has left, which would otherwise stop the start that repeats it. */
    public static void discardInterrupted(ServerConfig config) throws IOException {
        Path staging = DataDirectory.restoreDirectory(config.dataDir());
        new StagedMember(staging, config.dataDir(), config.walDir()).discard();
        FileTrees.delete(staging);
    }

    /** The member's directory must have no Raft log and no state. */
    public static void run(ServerConfig config, Path file) throws StartException {
        try {
            if (!Files.isRegularFile(file)) {
                throw new IOException("there is no such file");
            }
            FileTrees.delete(config.dataDir().resolve("member"));
            MemberRestore.Settings settings = new MemberRestore.Settings(
                    staging -> file,
                    config.dataDir(),
                    config.walDir(),
                    config.name(),
                    config.advertisePeerUrls().stream()
                            .map(url -> config.name() + "=" + url)
                            .collect(joining(",")),
                    config.initialCluster().token(),
                    config.advertisePeerUrls().stream().map(URI::toString).collect(joining(",")),
                    false,
                    OptionalLong.empty());
            OptionalLong heapBytes = config.storage().engine() == ServerConfig.StorageEngine.MEMORY
                    ? OptionalLong.of(MemoryBudget.of(config).engineBytes())
                    : OptionalLong.empty();
            new MemberRestore(settings, Progress.inLog())
                    .restore(heapBytes, config.initialCluster().peerUrlsByName().size() > 1);
        } catch (IOException | ConfigException | EngineException failure) {
            throw new StartException(
                    StartException.Kind.RESTORE_FAILED,
                    "cannot restore " + file + ": " + failure.getMessage(),
                    failure);
        }
    }
}
