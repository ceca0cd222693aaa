package io.metastore.raft.internal.workaround;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.raft.LocalGroup;
import io.metastore.raft.Wiretap;
import io.metastore.raft.internal.runtime.PeerIds;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The tests deliver each entry to the target, and fire the transfer's timer themselves. */
@Timeout(90)
@Tag("long")
class TransferTimeoutTest {
    private static final int ENTRIES = 4;

    @TempDir
    Path dir;

    private final Queue<Wiretap.Call> held = new ConcurrentLinkedQueue<>();
    private volatile long target;
    private LocalGroup group;
    private PatchedNode leader;

    @AfterEach
    void close() {
        group.close();
        assertThat(group.fatal).isEmpty();
    }

    @Test
    void targetThatKeepsPaceWithTheQuorumBecomesLeader() throws Exception {
        startWithHeldEntries(2);
        transfer();

        deliverEntry();
        expire();

        assertThat(leader.isTransferring()).isTrue();
        held.forEach(Wiretap.Call::passOn);
        eventually("the target to lead", () -> group.node(target).leadership().ready());
        assertThat(leader.internals().transferTimer().isCancelled()).isTrue();
    }

    @Test
    void abortsIfTheTargetDoesNotAdvance() throws Exception {
        startWithHeldEntries(2);
        transfer();

        expire();

        assertThat(leader.isLeader()).isTrue();
    }

    @Test
    void abortsIfTheTargetLagsBehindTheQuorum() throws Exception {
        startWithHeldEntries(3);
        eventually("the commit", () -> leader.commitIndex() == leader.getLastLogIndex());
        transfer();

        deliverEntry();
        expire();

        assertThat(leader.isLeader()).isTrue();
    }

    @Test
    void abortsAfterTwoElectionTimeouts() throws Exception {
        startWithHeldEntries(2);
        transfer();

        for (int timeouts = 0; timeouts < 2; timeouts++) {
            assertThat(leader.isTransferring()).isTrue();
            deliverEntry();
            expire();
        }

        assertThat(leader.isLeader()).isTrue();
    }

    @Test
    void cancelsTheTimerThatItReplaces() throws Exception {
        startWithHeldEntries(2);
        transfer();
        var replaced = leader.internals().transferTimer();

        TransferTimeout.start(leader);

        assertThat(replaced.isCancelled()).isTrue();
    }

    private void startWithHeldEntries(int members) throws Exception {
        group = new LocalGroup(dir, members);
        group.electionTimeout = Duration.ofSeconds(1);
        group.transport = new Wiretap(group.network, call -> {
            if (call.to() == target && hasEntries(call)) {
                held.add(call);
            } else {
                call.passOn();
            }
        });
        group.startAll().awaitAgreement();
        leader = (PatchedNode) NodeManager.getInstance().get("local", PeerIds.of(group.awaitLeader()));
        leader.getOptions().setElectionTimeoutMs(3_600_000);
        long follower = group.awaitFollower();
        eventually("an idle replicator", () -> nextIndex(follower) > leader.getLastLogIndex());
        target = follower;
        while (held.size() < ENTRIES) {
            int sent = held.size();
            leader.apply(new Task(ByteBuffer.allocate(0), status -> {}));
            eventually("a request for the entry", () -> held.size() > sent);
        }
    }

    private void transfer() {
        assertThat(leader.transferLeadershipTo(PeerIds.of(target)).isOk()).isTrue();
    }

    private void deliverEntry() {
        long before = nextIndex(target);
        held.remove().passOn();
        eventually("the acknowledgement", () -> nextIndex(target) > before);
    }

    private void expire() throws Exception {
        var timer = leader.internals().transferTimer();
        ((Runnable) timer).run();
        timer.get();
    }

    private long nextIndex(long member) {
        return Replicator.getNextIndex(leader.internals().replicators().getReplicator(PeerIds.of(member)));
    }

    private static boolean hasEntries(Wiretap.Call call) {
        try {
            return call.method().equals("AppendEntries")
                    && AppendEntriesRequest.parseFrom(call.body()).getEntriesCount() > 0;
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }
}
