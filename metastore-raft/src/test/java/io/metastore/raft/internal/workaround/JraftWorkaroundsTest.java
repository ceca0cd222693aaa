package io.metastore.raft.internal.workaround;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.util.Utils;
import io.metastore.raft.CommittedEntry;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.LocalGroup;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.RaftNode;
import io.metastore.raft.internal.runtime.PeerIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("member")
class JraftWorkaroundsTest {
    @TempDir
    Path dir;

    @Test
    void jraftHasTheReviewedVersion() {
        assertThat(Node.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .getPath())
                .as("review docs/internals/dependency-workarounds.md before changing this version")
                .endsWith("/jraft-core-1.4.1.jar");
    }

    @Test
    void snapshotReadBufferGrowsInLargeSteps() {
        JraftGlobals.initialize();

        assertThat(Utils.RAFT_DATA_BUF_SIZE).isEqualTo(256 << 10);
    }

    @Test
    void voterThatHasAlreadyCaughtUpIsAddedWithoutAWrite() throws Exception {
        try (LocalGroup group = new LocalGroup(dir, 3)) {
            group.electionTimeout = Duration.ofSeconds(2);
            long leader = group.startAll().awaitLeader();
            long added = group.awaitFollower();
            RaftNode node = group.node(leader);
            RaftMembers all = node.members();
            node.changeMembers(RaftMembers.ofVoters(
                            all.voters().stream().filter(id -> id != added).toList()))
                    .get();
            var jraft = (PatchedNode) NodeManager.getInstance().get("local", PeerIds.of(leader));
            ReplicatorGroup replicators = jraft.internals().replicators();
            replicators.addReplicator(PeerIds.of(added));
            eventually(
                    "the acknowledgement",
                    () -> Replicator.getNextIndex(replicators.getReplicator(PeerIds.of(added))) > node.lastLogIndex());

            node.changeMembers(all).get(20, TimeUnit.SECONDS);

            assertThat(node.isCommittedVoter(added)).isTrue();
        }
    }

    @Test
    void snapshotWaitsForAnEntryThatJraftHasNotCountedYet() throws Exception {
        CompletableFuture<Void> resume = new CompletableFuture<>();
        try (LocalGroup group = new LocalGroup(dir, 1)) {
            group.run(1, new CounterMachine() {
                @Override
                public void apply(List<CommittedEntry> batch) {
                    super.apply(batch);
                    if (sum() > 1) {
                        resume.join();
                    }
                }
            });
            group.startAll().awaitAgreement();
            RaftNode node = group.node(1);
            node.snapshotNow().get();
            CounterMachine.Add add = new CounterMachine.Add(1);
            node.propose(add);
            add.sum.get();

            CompletableFuture<Void> snapshot = node.snapshotNow();
            try {
                assertThatThrownBy(() -> snapshot.get(300, TimeUnit.MILLISECONDS))
                        .isInstanceOf(TimeoutException.class);
            } finally {
                resume.complete(null);
            }
            snapshot.get();
        }
    }
}
