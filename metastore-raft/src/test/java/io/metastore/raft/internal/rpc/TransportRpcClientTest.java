package io.metastore.raft.internal.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.RaftOutter.EntryMeta;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.metastore.raft.InProcessNetwork;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.runtime.PeerProgress;
import io.metastore.raft.internal.workaround.CommitIndexBroadcaster;
import io.metastore.raft.internal.workaround.InstallSnapshotBackoff;
import io.metastore.raft.internal.workaround.JraftGlobals;
import io.metastore.raft.internal.workaround.JraftSignal;
import io.metastore.raft.internal.workaround.PatchedNode;
import io.metastore.raft.internal.workaround.SnapshotRefresh;
import java.net.ConnectException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends a leader's RPCs. The test responds to them on its own thread. */
@Timeout(30)
class TransportRpcClientTest {

    static {
        // Initialize as a member does: jraft reads its global settings once per JVM, and other tests run later.
        JraftGlobals.initialize();
        JraftSignal.leaveAlone();
    }

    private static final long LEADER = 1;
    private static final long FOLLOWER = 2;
    private static final byte[] YES = encodedResponse(true);
    private static final byte[] NO = encodedResponse(false);

    @TempDir
    Path dir;

    private final Queue<PeerTransport.Reply> calls = new ArrayDeque<>();

    /** The number of RPCs sent through the ordered path for log entries. */
    private int callsWithEntries;

    /** The jraft callbacks that were handed to another thread. */
    private final Queue<Runnable> deferredCallbacks = new ArrayDeque<>();

    private final List<Object> results = new ArrayList<>();
    private final PeerProgress progress = new PeerProgress();
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    private static byte[] encodedResponse(boolean success) {
        return AppendEntriesResponse.newBuilder()
                .setTerm(1)
                .setSuccess(success)
                .build()
                .toByteArray();
    }

    private final class Wire implements PeerTransport, PeerTransport.Client {

        private final boolean ownThreads;

        Wire(boolean ownThreads) {
            this.ownThreads = ownThreads;
        }

        @Override
        public boolean hasOwnThreads() {
            return ownThreads;
        }

        @Override
        public AutoCloseable listen(long self, Service service) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Client connect(long self) {
            return this;
        }

        @Override
        public boolean reachable(long member) {
            return true;
        }

        @Override
        public boolean awaitReachable(long member, long timeoutMillis) {
            return true;
        }

        @Override
        public void call(long member, String method, byte[] body, long timeoutMillis, Reply reply) {
            calls.add(reply);
        }

        @Override
        public void callWithEntries(long member, String method, byte[] body, long timeoutMillis, Reply reply) {
            callsWithEntries++;
            calls.add(reply);
        }

        @Override
        public void disconnect(long member) {}

        @Override
        public void close() {}
    }

    /** Sends a heartbeat with commit index {@code committed} to a follower whose last index is 5. */
    private PeerTransport.Reply call(boolean ownThreads, long committed) {
        return call(ownThreads, after(5, committed).build());
    }

    private static AppendEntriesRequest.Builder after(long entry, long committed) {
        return AppendEntriesRequest.newBuilder()
                .setGroupId("local")
                .setServerId(PeerIds.of(LEADER).toString())
                .setPeerId(PeerIds.of(FOLLOWER).toString())
                .setTerm(1)
                .setPrevLogIndex(entry)
                .setPrevLogTerm(1)
                .setCommittedIndex(committed);
    }

    private TransportRpcClient client(boolean ownThreads) {
        PatchedNode node = new PatchedNode("local", PeerIds.of(LEADER));
        TransportRpcClient client = new TransportRpcClient();
        client.init(new MemberNodeOptions(new MemberNodeOptions.Rpc(
                LEADER,
                new Wire(ownThreads),
                progress,
                new PeerCallMeter(RaftObserver.NONE, 1, System::nanoTime),
                new InstallSnapshotBackoff(timer, () -> {}),
                new SnapshotRefresh(() -> false, null, System::nanoTime, null),
                CommitIndexBroadcaster.of(node),
                () -> false,
                new VoteGuard(
                        node,
                        RaftConfig.of("local", LEADER, List.of(LEADER), dir, new InProcessNetwork()),
                        null,
                        Runnable::run),
                Message::toByteArray)));
        return client;
    }

    private PeerTransport.Reply call(boolean ownThreads, Message request) {
        InvokeCallback callback = new InvokeCallback() {
            @Override
            public void complete(Object result, Throwable failure) {
                results.add(failure == null ? result : failure);
            }

            @Override
            public Executor executor() {
                return deferredCallbacks::add;
            }
        };
        client(ownThreads).invokeAsync(PeerIds.of(FOLLOWER).getEndpoint(), request, null, callback, 1000);
        return calls.remove();
    }

    @Test
    void aShortCallThatSucceedsWakesNoOtherThread() {
        call(true, 5).answered(YES);
        assertThat(results).hasSize(1);
        assertThat(deferredCallbacks).isEmpty();
    }

    @Test
    void callbacksThatMayBlockRunOnAnotherThread() {
        call(true, 5).answered(NO);
        call(true, 5).answered(new byte[] {1});
        call(true, 5).failed(new ConnectException("away"));
        call(true, 6).answered(YES);
        call(false, 5).answered(YES);
        assertThat(results).isEmpty();
        assertThat(deferredCallbacks).hasSize(5);

        deferredCallbacks.forEach(Runnable::run);
        assertThat(results).hasSize(5);
    }

    /** On a slow network, a heartbeat queued after entries would arrive too late to keep leadership. */
    @Test
    void heartbeatsAndReadsDoNotWaitForEntries() {
        call(true, 5);
        call(true, ReadIndexRequest.getDefaultInstance());
        assertThat(callsWithEntries).isZero();

        call(true, after(5, 5).addEntries(EntryMeta.getDefaultInstance()).buildPartial());
        call(true, after(5, 5).setData(ByteString.EMPTY).build()); // a probe for the match index
        call(true, TimeoutNowRequest.getDefaultInstance());
        assertThat(callsWithEntries).isEqualTo(3);
    }

    @Test
    void pingUnderTheNodeLockNeedsNoRoundTrip() throws Exception {
        Object response =
                client(true).invokeSync(PeerIds.of(FOLLOWER).getEndpoint(), PingRequest.getDefaultInstance(), 1000);

        assertThat(((ErrorResponse) response).getErrorCode()).isZero();
        assertThat(calls).isEmpty();
    }
}
