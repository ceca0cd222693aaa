package io.metastore.raft.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.storage.AppliedHint;
import io.metastore.raft.internal.storage.ElectionLog;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The member has applied entry 20 of term 4, and is in term 4. */
class LeaderCheckTest {
    @TempDir
    Path dir;

    private final FatalErrors fatal = new FatalErrors((description, cause) -> {}, () -> {});
    private LeaderCheck check;

    @BeforeEach
    void start() {
        check = start("follower", new LogId(20, 4));
    }

    private LeaderCheck start(String member, LogId lastEntry) {
        ElectionLog elections = new ElectionLog(dir.resolve(member), Runnable::run, () -> lastEntry);
        return new LeaderCheck(() -> new AppliedHint.Entry(20, 4, 4), elections, () -> 4, fatal);
    }

    @ParameterizedTest(name = "the log of the leader of term 5 ended at entry {0} of term {1}: {2}")
    @CsvSource({"20, 4, true", "25, 5, true", "19, 4, false", "25, 3, false"})
    void laterSnapshotDoesNotHideAnElectionWithoutTheEntry(long index, long term, boolean accepted) throws Exception {
        var unused = start("leader", new LogId(index, term)).encode(snapshotInTerm(5));

        byte[] later = start("leader", new LogId(900, 5)).encode(snapshotInTerm(6));

        assertThat(check.accepts(InstallSnapshotRequest.parseFrom(later))).isEqualTo(accepted);
    }

    @Test
    void secondLeaderOfATermIsFatalAlsoAfterARestart() throws Exception {
        LeaderCheck leader = start("leader", new LogId(10, 3));
        assertThat(check.accepts(InstallSnapshotRequest.parseFrom(leader.encode(snapshotInTerm(4)))))
                .isTrue();
        start();
        assertThat(check.accepts(InstallSnapshotRequest.parseFrom(leader.encode(snapshotInTerm(4)))))
                .isTrue();

        byte[] ofCopy = start("leader", new LogId(10, 3)).encode(snapshotInTerm(4));

        assertThat(check.accepts(InstallSnapshotRequest.parseFrom(ofCopy))).isFalse();
    }

    private static InstallSnapshotRequest snapshotInTerm(long term) {
        return InstallSnapshotRequest.newBuilder()
                .setGroupId("group")
                .setServerId(PeerIds.of(1).toString())
                .setPeerId(PeerIds.of(2).toString())
                .setUri("uri")
                .setTerm(term)
                .setMeta(SnapshotMeta.newBuilder().setLastIncludedIndex(1000).setLastIncludedTerm(term))
                .build();
    }

    @ParameterizedTest(name = "leader {0} of term {1} has entry {2} of term {3}: {4}")
    @CsvSource({
        "1, 4, 20, 4, true",
        "2, 5, 19, 3, true",
        "2, 5, 19, 4, true",
        "2, 5, 21, 5, true",
        "2, 5, 10, 0, true",
        "2, 3, 20, 3, true",
        "2, 5, 20, 5, false",
        "2, 5, 20, 3, false",
        "2, 5, 19, 5, false",
        "2, 5, 21, 3, false"
    })
    void onlyContradictionsOfACurrentLeaderAreFatal(
            long leader, long term, long index, long entryTerm, boolean accepted) {
        String sender = PeerIds.of(leader).toString();
        AppendEntriesRequest probe = AppendEntriesRequest.newBuilder()
                .setServerId(sender)
                .setTerm(term)
                .setPrevLogIndex(index)
                .setPrevLogTerm(entryTerm)
                .buildPartial();
        AppendEntriesRequest entry = probe.toBuilder()
                .setPrevLogIndex(index - 1)
                .setPrevLogTerm(0)
                .addEntries(EntryMeta.newBuilder().setTerm(entryTerm).setType(EntryType.ENTRY_TYPE_DATA))
                .buildPartial();
        InstallSnapshotRequest snapshot = InstallSnapshotRequest.newBuilder()
                .setServerId(sender)
                .setTerm(term)
                .setMeta(SnapshotMeta.newBuilder().setLastIncludedIndex(index).setLastIncludedTerm(entryTerm))
                .buildPartial();

        assertThat(check.accepts(probe)).isEqualTo(accepted);
        assertThat(check.accepts(entry)).isEqualTo(accepted);
        assertThat(check.accepts(snapshot)).isEqualTo(accepted);
        assertThat(fatal.hasFailed()).isEqualTo(!accepted);
    }
}
