package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class CommitIndexBroadcasterTest {
    private final List<AppendEntriesRequest> notices = new ArrayList<>();
    private long commitIndex = 5;
    private long entryTerm = 2;

    private final CommitIndexBroadcaster broadcaster = new CommitIndexBroadcaster(new CommitIndexBroadcaster.Log() {
        @Override
        public long commitIndex() {
            return commitIndex;
        }

        @Override
        public long termAt(long index) {
            return entryTerm;
        }
    });

    private void sendEntry(long term, long index, long committed) {
        var request = AppendEntriesRequest.newBuilder()
                .setGroupId("local")
                .setServerId("1:1")
                .setPeerId("2:1")
                .setTerm(term)
                .setPrevLogIndex(index - 1)
                .setPrevLogTerm(1)
                .setCommittedIndex(committed)
                .addEntries(EntryMeta.newBuilder().setTerm(entryTerm).setType(EntryType.ENTRY_TYPE_DATA))
                .setData(ByteString.EMPTY);
        broadcaster.sent(2, request.build(), notices::add);
    }

    private void commit(long index) {
        commitIndex = index;
        broadcaster.broadcast();
    }

    @Test
    void sendsOneHeartbeatThatNamesTheCommittedEntry() {
        sendEntry(2, 6, 5);
        sendEntry(3, 7, 5);
        commit(6);
        commit(6);

        assertThat(notices).singleElement().satisfies(notice -> {
            assertThat(JraftInternals.isHeartbeat(notice)).isTrue();
            assertThat(notice.getTerm()).isEqualTo(3);
            assertThat(notice.getPrevLogIndex()).isEqualTo(6);
            assertThat(notice.getPrevLogTerm()).isEqualTo(2);
            assertThat(notice.getCommittedIndex()).isEqualTo(6);
        });
    }

    @Test
    void laggingFollowerLearnsTheIndexFromItsEntries() {
        sendEntry(2, 5, 5);
        commit(6);
        sendEntry(2, 6, 6);

        assertThat(notices).isEmpty();
    }

    @Test
    void notifiesWhenACommitOvertakesTheRequest() {
        commit(6);
        sendEntry(2, 6, 5);

        assertThat(notices).hasSize(1);
    }

    /** Term 0 would match on a follower that lacks the entry. */
    @Test
    void doesNotNameACompactedEntry() {
        sendEntry(2, 6, 5);
        entryTerm = 0;
        commit(6);

        assertThat(notices).isEmpty();
    }
}
