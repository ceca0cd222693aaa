package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexResponse;
import com.alipay.sofa.jraft.rpc.RpcResponseClosure;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import io.metastore.raft.internal.runtime.PeerIds;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The test responds to the heartbeats of ReadIndex rounds. Periodic heartbeats pass, so the leader does not step down. */
@Timeout(90)
@Tag("long")
class ReadQuorumTest {

    @TempDir
    Path dir;

    private LocalGroup group;
    private long leader;
    private List<Long> followers;
    private volatile Predicate<Wiretap.Call> intercept = call -> false;

    @BeforeEach
    void start() throws Exception {
        group = new LocalGroup(dir, 5);
        group.electionTimeout = Duration.ofSeconds(2);
        group.transport = new Wiretap(group.network, call -> {
            if (!intercept.test(call)) {
                call.passOn();
            }
        });
        group.startAll().awaitAgreement();
        leader = group.awaitLeader();
        followers = group.running().keySet().stream().filter(id -> id != leader).toList();
    }

    @AfterEach
    void close() {
        group.close();
        assertThat(group.fatal).isEmpty();
    }

    private static void respond(Wiretap.Call call, boolean success) {
        call.reply()
                .answered(AppendEntriesResponse.newBuilder()
                        .setTerm(1)
                        .setSuccess(success)
                        .build()
                        .toByteArray());
    }

    /** Follows the chain of callbacks to the closure in which jraft counts the responses of a round. */
    private static Object sharedClosure(Object callback) throws IllegalAccessException {
        for (Class<?> type = callback.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                field.setAccessible(true);
                if (field.getType() == RpcResponseClosure.class) {
                    return field.get(callback);
                }
                if (field.getType() == InvokeCallback.class) {
                    return sharedClosure(field.get(callback));
                }
            }
        }
        throw new AssertionError("no closure in " + callback);
    }

    private static long threadsBlockedOn(Object monitor) {
        return Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                .map(ThreadInfo::getLockInfo)
                .filter(lock -> lock != null && lock.getIdentityHashCode() == System.identityHashCode(monitor))
                .count();
    }

    private void acknowledgeOnly(List<Long> members) {
        intercept = call -> {
            boolean inRound = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getMethodName().equals("readLeader")));
            if (inRound) {
                respond(call, members.contains(call.to()));
            }
            return inRound;
        };
    }

    private CompletableFuture<Boolean> readIndex() {
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        var request = ReadIndexRequest.newBuilder()
                .setGroupId("local")
                .setServerId(PeerIds.of(followers.get(0)).toString())
                .build();
        group.jraft(leader).handleReadIndexRequest(request, new RpcResponseClosureAdapter<ReadIndexResponse>() {
            @Override
            public void run(Status status) {
                result.complete(status.isOk() && getResponse().getSuccess());
            }
        });
        return result;
    }

    private CompletableFuture<Void> confirmLead() {
        CompletableFuture<Void> confirmed = new CompletableFuture<>();
        group.node(leader).reads().confirmLead(() -> confirmed.complete(null), confirmed::completeExceptionally);
        return confirmed;
    }

    @Test
    void oneAcknowledgementAmongRejectionsIsNoQuorumOfFive() throws Exception {
        List<Wiretap.Call> round = new ArrayList<>();
        Thread test = Thread.currentThread();
        intercept = call -> Thread.currentThread() == test && round.add(call);
        CompletableFuture<Boolean> result = readIndex();
        assertThat(round).hasSize(4);

        // Holding the monitor stops each response between being stored and being counted.
        Object closure = sharedClosure(round.get(0).reply());
        synchronized (closure) {
            respond(round.get(0), false);
            eventually("the rejection to wait", () -> threadsBlockedOn(closure) == 1);
            respond(round.get(1), true);
            eventually("the acknowledgement to wait", () -> threadsBlockedOn(closure) == 2);
        }
        eventually("both to be counted", () -> threadsBlockedOn(closure) == 0);
        respond(round.get(2), false);
        respond(round.get(3), false);
        assertThat(result.get()).isFalse();

        acknowledgeOnly(followers.subList(0, 1));
        assertThatThrownBy(confirmLead()::get).hasMessageContaining("no quorum");

        acknowledgeOnly(followers.subList(0, 2));
        assertThat(readIndex().get()).isTrue();
    }

    @Test
    void learnersDoNotCount() throws Exception {
        List<Long> learners = followers.subList(0, 2);
        Set<Long> voters = Set.of(leader, followers.get(2), followers.get(3));
        group.change(leader, voters, Set.of());
        group.change(leader, voters, Set.copyOf(learners));
        group.awaitAgreement();

        acknowledgeOnly(learners);

        for (var read : List.of(confirmLead(), group.read(leader), group.read(learners.get(0)))) {
            assertThatThrownBy(read::get).hasMessageContaining("no quorum");
        }
        acknowledgeOnly(followers.subList(2, 3));
        assertThat(readIndex().get()).isTrue();
    }

    @Test
    void aLeaderThatIsBeingRemovedDoesNotCountItself() throws Exception {
        acknowledgeOnly(followers.subList(0, 2));
        intercept = intercept.or(call -> true); // the change is never committed
        var unused = group.node(leader).changeMembers(RaftMembers.ofVoters(followers));

        assertThat(readIndex().get()).isFalse();
    }

    @Test
    void aLeaderIsNoSoleVoterUntilThatIsCommitted() throws Exception {
        group.change(leader, Set.of(leader, followers.get(0)), Set.of());
        intercept = call -> true;
        var unused = group.node(leader).changeMembers(RaftMembers.ofVoters(Set.of(leader)));

        assertThat(readIndex().get()).isFalse();
    }
}
