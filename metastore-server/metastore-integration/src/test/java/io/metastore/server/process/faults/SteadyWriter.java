package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Writes through every member that is not restarting, and retries nothing. */
final class SteadyWriter implements AutoCloseable {
    private static final String PREFIX = "steady/";

    /** The writer holds a member's entry during each call. */
    private final Map<ProcessMember, ManagedChannel> serving = new ConcurrentHashMap<>();

    private final AtomicInteger written = new AtomicInteger();
    private final CompletableFuture<Void> load;
    private volatile boolean writing = true;

    SteadyWriter(List<ProcessMember> members) {
        members.forEach(member -> serving.put(member, member.channel()));
        load = CompletableFuture.runAsync(this::write, Thread::startVirtualThread);
    }

    /** Stops the member cleanly, and starts it with the program. */
    void restart(ProcessMember member, Program program) {
        awaitWrites();
        serving.remove(member).shutdownNow();
        assertThat(member.stop()).isZero();
        awaitWrites();
        new AdminClient(member.runBy(program).start()).awaitLinearizableRead();
        serving.put(member, member.channel());
    }

    /** Stops writing. */
    void assertNoWriteFailedOrIsMissing() {
        awaitWrites();
        writing = false;
        load.join();
        RangeRequest count = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(PREFIX))
                .setRangeEnd(ByteString.copyFrom(new byte[1]))
                .setCountOnly(true)
                .build();
        assertThat(serving.values())
                .allSatisfy(channel ->
                        assertThat(kv(channel).range(count).getCount()).isEqualTo(written.get()));
        System.out.println(written + " writes, none failed");
    }

    private void awaitWrites() {
        int target = written.get() + 50;
        Eventually.await(FaultContext.WORK_TIMEOUT, () -> "writes", () -> load.isDone() || written.get() >= target);
        load.getNow(null); // throws the failure of a call
    }

    private void write() {
        while (writing) {
            for (ProcessMember member : serving.keySet()) {
                serving.computeIfPresent(member, (same, channel) -> {
                    kv(channel).put(Requests.put(PREFIX + written.get()));
                    written.incrementAndGet();
                    return channel;
                });
            }
        }
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel).withDeadlineAfter(FaultContext.WORK_TIMEOUT);
    }

    @Override
    public void close() {
        writing = false;
        serving.values().forEach(ManagedChannel::shutdownNow);
    }
}
