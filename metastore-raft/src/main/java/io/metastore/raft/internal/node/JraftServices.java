package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.core.DefaultJRaftServiceFactory;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.SnapshotCopierOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.storage.SnapshotStorage;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotCopier;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotWriter;
import io.metastore.raft.internal.snapshot.RemoteSnapshot;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replaces jraft's log storage, vote storage and snapshot copier with ours. */
public final class JraftServices extends DefaultJRaftServiceFactory {

    private static final Logger LOG = LoggerFactory.getLogger(JraftServices.class);

    private static final int MAX_CHUNKS_IN_FLIGHT = 12;

    private final LogStorage log;
    private final RaftMetaStorage vote;
    private final SnapshotFiles snapshots;

    public JraftServices(LogStorage log, RaftMetaStorage vote, SnapshotFiles snapshots) {
        this.log = log;
        this.vote = vote;
        this.snapshots = snapshots;
    }

    @Override
    public LogStorage createLogStorage(String uri, RaftOptions options) {
        return log;
    }

    @Override
    public RaftMetaStorage createRaftMetaStorage(String uri, RaftOptions options) {
        return vote;
    }

    @Override
    public SnapshotStorage createSnapshotStorage(NodeOptions options) {
        RaftOptions raft = options.getRaftOptions();
        return new LocalSnapshotStorage(options.getSnapshotUri(), options.getSnapshotTempUri(), raft) {
            // The first reader loads the local state; later readers serve followers.
            private boolean started;

            @Override
            public @Nullable SnapshotReader open() {
                snapshots.renewMeta();
                SnapshotReader newest = super.open();
                if (started) {
                    return newest;
                }
                started = true;
                return snapshots.atStart(newest);
            }

            // jraft calls File.mkdirs, which hides the cause of a failure, such as a full disk.
            @Override
            public @Nullable SnapshotWriter create() {
                SnapshotWriter writer = super.create();
                if (writer == null) {
                    try {
                        Files.createDirectories(Path.of(options.getSnapshotUri(), "temp"));
                    } catch (IOException cause) {
                        LOG.error("cannot create the directory of a snapshot", cause);
                    }
                    return null;
                }
                return new LocalSnapshotWriter(writer.getPath(), this, raft) {
                    // A snapshot that is deleted just before its rename equals one that is deleted just after it.
                    @Override
                    public void close(boolean keepDataOnError) throws IOException {
                        try {
                            super.close(keepDataOnError);
                        } catch (IOException failure) {
                            if (!snapshots.wasCleanedAway(failure)) {
                                throw failure;
                            }
                        }
                    }
                };
            }

            @Override
            public SnapshotCopier startToCopyFrom(String uri, SnapshotCopierOptions copy) {
                // The chunks use the memory that is set aside for entries in flight.
                int chunks = Math.min(MAX_CHUNKS_IN_FLIGHT, raft.getMaxReplicatorInflightMsgs());
                var remote = new RemoteSnapshot(
                        uri, copy.getRaftClientService(), raft.getMaxByteCountPerRpc(), chunks, System::nanoTime);
                return snapshots.fetch(remote, this);
            }
        };
    }
}
