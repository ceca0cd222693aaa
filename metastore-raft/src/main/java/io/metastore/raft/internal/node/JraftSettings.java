package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.StateMachine;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.option.ReadOnlyOption;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.internal.rpc.MemberNodeOptions;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.storage.Directories;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Overrides jraft's defaults, most of which do not suit a store of record. */
public final class JraftSettings {

    private static final Logger log = LoggerFactory.getLogger(JraftSettings.class);

    private static final int ONE_MIB = 1 << 20;
    private static final long MIN_LOGS_IN_MEMORY_BYTES = 8L << 20;
    private static final int MAX_REPLICATOR_IN_FLIGHT = 32;

    private JraftSettings() {}

    public static MemberNodeOptions nodeOptions(
            RaftConfig config, JraftServices services, StateMachine machine, MemberNodeOptions.Rpc rpc) {
        int electionMillis = Math.toIntExact(config.electionTimeout().toMillis());
        MemberNodeOptions options = new MemberNodeOptions(rpc);
        options.setServiceFactory(services);
        options.setFsm(machine);
        options.setInitialConf(PeerIds.configuration(RaftMembers.ofVoters(config.voters())));
        options.setElectionTimeoutMs(electionMillis);
        // An election waits this long for each unreachable member.
        options.setRpcConnectTimeoutMs(Math.max(50, electionMillis / 4));
        // The follower responds after loading the snapshot, however large. A closed connection reveals a dead follower.
        options.setRpcInstallSnapshotTimeout(Math.toIntExact(Duration.ofDays(1).toMillis()));
        options.setLogUri(Directories.log(config.dir()).toString());
        options.setRaftMetaUri(Directories.meta(config.dir()).toString());
        options.setSnapshotUri(Directories.snapshot(config.dir()).toString());
        options.setSnapshotIntervalSecs(0); // SnapshotTrigger counts entries and bytes instead
        options.setDisableCli(true);
        options.setSharedTimerPool(true);
        options.setSharedElectionTimer(true);
        options.setSharedVoteTimer(true);
        options.setSharedStepDownTimer(true);
        options.setSharedSnapshotTimer(true);
        options.setRpcProcessorThreadPoolSize(6);
        options.setRaftOptions(raftOptions(config, electionMillis));
        requireDurable(config, options);
        return options;
    }

    private static RaftOptions raftOptions(RaftConfig config, int electionMillis) {
        RaftOptions options = new RaftOptions();
        options.setSync(config.fsync());
        options.setSyncMeta(config.fsync());
        options.setReadOnlyOptions(ReadOnlyOption.ReadOnlySafe);
        // jraft's bytewise checksum costs a fifth of the CPU of large puts. Log frames and peer RPCs have a CRC32C.
        options.setEnableLogEntryChecksum(false);
        long logBytes = Math.max(MIN_LOGS_IN_MEMORY_BYTES, config.maxInFlightBytes());
        options.setMaxLogsInMemoryBytes(logBytes);
        options.setMaxReplicatorInflightMsgs((int) Math.min(MAX_REPLICATOR_IN_FLIGHT, logBytes / 2 / ONE_MIB));
        options.setMaxByteCountPerRpc(ONE_MIB);
        options.setMaxBodySize(ONE_MIB);
        options.setMaxAppendBufferSize(ONE_MIB);

        options.setOpenStatistics(false);
        options.setMaxElectionDelayMs(electionMillis);
        options.setElectionHeartbeatFactor(Math.max(
                2, Math.toIntExact(electionMillis / config.heartbeatInterval().toMillis())));
        return options;
    }

    private static void requireDurable(RaftConfig config, NodeOptions options) {
        RaftOptions raft = options.getRaftOptions();
        if (!config.fsync()) {
            log.warn("UNSAFE: fsync is off, a power cut will lose acknowledged writes and may elect two leaders");
        } else if (!raft.isSync() || !raft.isSyncMeta()) {
            throw new IllegalStateException("the log and the vote must be fsynced");
        }
    }
}
