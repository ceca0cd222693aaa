package io.metastore.raft.internal.rpc;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.RaftServerService;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.InProcessNetwork;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftNode;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.workaround.PatchedNode;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs one follower, with the test acting as its leader. */
@Timeout(60)
class PeerRequestsTest {

    private static final String GROUP = "local";
    private static final long FOLLOWER = 1;
    private static final long LEADER = 2;

    @TempDir
    Path dir;

    private final InProcessNetwork network = new InProcessNetwork();
    private final PeerTransport.Client leader = network.connect(LEADER);
    /** Log writes block on this latch. */
    private volatile CountDownLatch disk = new CountDownLatch(0);

    private final RaftObserver slowDisk = (RaftObserver) Proxy.newProxyInstance(
            RaftObserver.class.getClassLoader(), new Class<?>[] {RaftObserver.class}, (proxy, method, arguments) -> {
                disk.await();
                return null;
            });
    private final CounterMachine machine = new CounterMachine();
    private RaftNode follower;

    @BeforeEach
    void start() throws Exception {
        RaftConfig config = RaftConfig.of(GROUP, FOLLOWER, List.of(FOLLOWER, LEADER), dir, network)
                .withTimeouts(Duration.ofSeconds(60), Duration.ofSeconds(1));
        follower = RaftNode.start(config, machine, (description, cause) -> {}, slowDisk);
    }

    @AfterEach
    void close() {
        disk.countDown();
        follower.close();
        leader.close();
    }

    private static AppendEntriesRequest.Builder after(long entry) {
        return AppendEntriesRequest.newBuilder()
                .setGroupId(GROUP)
                .setServerId(PeerIds.of(LEADER).toString())
                .setPeerId(PeerIds.of(FOLLOWER).toString())
                .setTerm(1)
                .setPrevLogIndex(entry)
                .setPrevLogTerm(Math.min(1, entry))
                .setCommittedIndex(0)
                .setData(ByteString.EMPTY);
    }

    private static AppendEntriesRequest entryAfter(long entry) {
        return after(entry)
                .addEntries(EntryMeta.newBuilder()
                        .setTerm(1)
                        .setType(EntryType.ENTRY_TYPE_DATA)
                        .setDataLen(Long.BYTES))
                .setData(ByteString.copyFrom(new byte[Long.BYTES]))
                .build();
    }

    private CompletableFuture<AppendEntriesResponse> call(AppendEntriesRequest request) {
        PeerMethods.Method method = PeerMethods.of(request);
        CompletableFuture<AppendEntriesResponse> responseFuture = new CompletableFuture<>();
        leader.call(FOLLOWER, method.name(), request.toByteArray(), 10_000, new PeerTransport.Reply() {
            @Override
            public void answered(byte[] body) {
                try {
                    responseFuture.complete((AppendEntriesResponse) method.parseResponse(body));
                } catch (InvalidProtocolBufferException e) {
                    responseFuture.completeExceptionally(e);
                }
            }

            @Override
            public void failed(Exception why) {
                responseFuture.completeExceptionally(why);
            }
        });
        return responseFuture;
    }

    /** Otherwise the leader would repeatedly consider the follower unresponsive, for minutes. */
    @Test
    void respondsOnANewConnectionDespitePendingRequestsOnTheOldOne() throws Exception {
        disk = new CountDownLatch(1);
        CompletableFuture<AppendEntriesResponse> lost = call(entryAfter(0));
        eventually("the entry", () -> follower.lastLogIndex() == 1);
        leader.disconnect(FOLLOWER);

        AppendEntriesResponse found = call(after(0).build()).get(20, TimeUnit.SECONDS);
        assertThat(found.getSuccess()).isTrue();
        assertThat(lost).as("while the disk is busy").isNotDone();
        disk.countDown();

        // The follower writes this entry after the one whose response was lost, so it also responds later.
        assertThat(call(entryAfter(1)).get(20, TimeUnit.SECONDS).getSuccess()).isTrue();
    }

    /** A quorum may commit the entry first. Applying it then could leave the state ahead of the log after a crash. */
    @Test
    void appliesAnEntryOnlyOnceItIsDurableLocally() throws Exception {
        disk = new CountDownLatch(1);
        CompletableFuture<AppendEntriesResponse> written = call(entryAfter(0));
        eventually("the entry", () -> follower.lastLogIndex() == 1);

        // The follower responds to a heartbeat even while its disk is busy.
        AppendEntriesRequest commitNotice =
                after(1).clearData().setCommittedIndex(1).build();
        for (int i = 0; i < 20; i++) {
            assertThat(call(commitNotice).get(20, TimeUnit.SECONDS).getSuccess())
                    .isTrue();
        }
        assertThat(machine.appliedIndex()).isZero();
        disk.countDown();

        assertThat(written.get(20, TimeUnit.SECONDS).getSuccess()).isTrue();
        eventually("it is applied", () -> machine.appliedIndex() == 1);
    }

    @Test
    void respondsToEveryRequestThatArrivesDuringADiskStall() throws Exception {
        disk = new CountDownLatch(1);
        List<CompletableFuture<AppendEntriesResponse>> responses = new ArrayList<>();
        responses.add(call(entryAfter(0)));
        for (int probe = 0; probe < 100; probe++) {
            responses.add(call(after(0).build()));
        }
        responses.add(call(entryAfter(1)));
        eventually("both entries", () -> follower.lastLogIndex() == 2);

        disk.countDown();

        for (var response : responses) {
            assertThat(response.get(20, TimeUnit.SECONDS).getSuccess()).isTrue();
        }
    }

    @Test
    void doesNotAcknowledgeAResentEntryBeforeItIsDurable() throws Exception {
        disk = new CountDownLatch(1);
        var first = call(entryAfter(0));
        var resent = call(entryAfter(0));
        for (int i = 0; i < 20; i++) {
            call(after(1).clearData().build()).get(20, TimeUnit.SECONDS);
        }
        assertThat(first).isNotDone();
        assertThat(resent).isNotDone();

        disk.countDown();

        assertThat(resent.get(20, TimeUnit.SECONDS).getSuccess()).isTrue();
    }

    @Test
    void commitIndexAdvancesWhileTheApplyThreadIsBlocked() throws Exception {
        disk = new CountDownLatch(1);
        for (long index = 1; index <= 20; index++) {
            var unused = call(entryAfter(index - 1));
            call(after(index).clearData().setCommittedIndex(index).build()).get(20, TimeUnit.SECONDS);

            assertThat(follower.committedIndex()).isEqualTo(index);
        }
        assertThat(follower.appliedIndex()).isZero();
    }

    @Test
    void commitNoticeCountsOnlyIfTheEntryMatches() throws Exception {
        call(entryAfter(0)).get();
        var node = (PatchedNode) NodeManager.getInstance().get(GROUP, PeerIds.of(FOLLOWER));

        node.handleCommitNotice(after(1).setPrevLogTerm(2).setCommittedIndex(1).build());
        node.handleCommitNotice(after(2).setCommittedIndex(2).build());
        node.handleCommitNotice(after(2).setPrevLogTerm(0).setCommittedIndex(2).build());
        assertThat(follower.committedIndex()).isZero();

        node.handleCommitNotice(after(1).setCommittedIndex(1).build());
        assertThat(follower.committedIndex()).isEqualTo(1);
    }

    private static boolean grantsPreVoteToUnknownCandidate(long term, long lastIndex) {
        var node = (RaftServerService) NodeManager.getInstance().get(GROUP, PeerIds.of(FOLLOWER));
        var request = RequestVoteRequest.newBuilder()
                .setGroupId(GROUP)
                .setServerId(PeerIds.of(9).toString())
                .setPeerId(PeerIds.of(FOLLOWER).toString())
                .setPreVote(true)
                .setTerm(term)
                .setLastLogTerm(1)
                .setLastLogIndex(lastIndex)
                .build();
        return ((RequestVoteResponse) node.handlePreVoteRequest(request)).getGranted();
    }

    @Test
    void decidesAPreVoteByLeaderTermAndLog() throws Exception {
        var configuration = EntryMeta.newBuilder()
                .setTerm(1)
                .setType(EntryType.ENTRY_TYPE_CONFIGURATION)
                .addPeers(PeerIds.of(FOLLOWER).toString())
                .addPeers(PeerIds.of(LEADER).toString());
        call(after(0).addEntries(configuration).build()).get(20, TimeUnit.SECONDS);
        assertThat(grantsPreVoteToUnknownCandidate(2, 1)).as("live leader").isFalse();
        follower.close();
        start();

        assertThat(grantsPreVoteToUnknownCandidate(2, 0)).as("shorter log").isFalse();
        assertThat(grantsPreVoteToUnknownCandidate(0, 1)).as("older term").isFalse();
        assertThat(grantsPreVoteToUnknownCandidate(2, 1)).isTrue();
    }

    @Test
    void grantsAPreVoteBeforeItHasAConfiguration() throws Exception {
        follower.close();
        follower = RaftNode.start(
                RaftConfig.of(GROUP, FOLLOWER, List.of(), dir, network), machine, (description, cause) -> {});

        assertThat(grantsPreVoteToUnknownCandidate(2, 1)).isTrue();
    }
}
