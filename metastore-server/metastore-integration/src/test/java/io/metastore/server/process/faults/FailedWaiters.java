package io.metastore.server.process.faults;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.history.LockKeys;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * Makes Lock calls at one member that must fail, and finds the keys that they leave. Each waits for a lock that is never
 * released, because a caller whose grant is lost on its way would rightly keep its key.
 */
final class FailedWaiters {
    private static final Duration DEADLINE = Duration.ofMillis(500);

    private final ProcessMember member;
    private final Channel channel;
    private final String prefix;
    /** The calls that have not been checked, by their keys. */
    private final Map<String, Future<?>> calls = new ConcurrentHashMap<>();

    // Confined to the client's thread.
    private int lock;
    private int nextLease = SessionClients.LEASES.size();

    /** Confined to the thread that injects faults. */
    private Knowledge knowledge;

    /** A member forgets its writes in flight when it restarts, and cannot find them in a Raft snapshot that it installs. */
    private record Knowledge(long pid, long snapshotsLoaded) {
        static Knowledge of(ProcessMember member) {
            return new Knowledge(
                    member.pid(),
                    member.logOfThisStart()
                            .lines()
                            .filter(line -> line.contains("snapshot loaded"))
                            .count());
        }
    }

    FailedWaiters(int index, ProcessMember member, Channel channel) {
        this.member = member;
        this.channel = channel;
        this.prefix = LockKeys.PREFIX.toStringUtf8() + "held-" + index + "-";
        this.knowledge = Knowledge.of(member);
    }

    /** Whether the member runs this build. Neither etcd nor the previous release removes such keys. */
    static boolean appliesTo(ProcessMember member) {
        return member.program().isMetaStore()
                && !member.program().command().contains(System.getProperty("upgrade.from", ""));
    }

    /** Starts one waiter. Each has its own lease, so a new lock is taken when the leases are used up. */
    void send() {
        if (nextLease == SessionClients.LEASES.size()) {
            lock++;
            var holder = call(SessionClients.LEASES.getFirst(), Duration.ofSeconds(3));
            if (Futures.getUnchecked(Futures.successfulAsList(holder)).contains(null)) {
                return;
            }
            nextLease = 1;
        }
        long lease = SessionClients.LEASES.get(nextLease++);
        calls.put("%s%d/%x".formatted(prefix, lock, lease), call(lease, DEADLINE));
    }

    private ListenableFuture<?> call(long lease, Duration deadline) {
        return LockGrpc.newFutureStub(channel)
                .withDeadlineAfter(deadline)
                .lock(LockRequest.newBuilder()
                        .setName(ByteString.copyFromUtf8(prefix + lock))
                        .setLease(lease)
                        .build());
    }

    /** Waits for the member to remove the keys of the waiters that have failed since the last check, and returns the rest. */
    List<String> check() {
        Set<String> left = calls.entrySet().stream()
                .filter(call -> call.getValue().state() == Future.State.FAILED)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        calls.keySet().removeAll(left);
        Eventually.holds(FaultContext.WORK_TIMEOUT, () -> {
            Knowledge now = Knowledge.of(member);
            if (now.equals(knowledge) && member.isAlive()) {
                left.retainAll(storedKeys());
            } else {
                knowledge = now;
                calls.clear();
                left.clear();
            }
            return left.isEmpty();
        });
        return left.stream().sorted().toList();
    }

    boolean isAnyWaiting() {
        return calls.values().stream().anyMatch(call -> !call.isDone());
    }

    private Set<String> storedKeys() {
        return KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(FaultContext.EFFECT_TIMEOUT)
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(prefix))
                        .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                        .build())
                .getKvsList()
                .stream()
                .map(KeyValue::getKey)
                .map(ByteString::toStringUtf8)
                .collect(Collectors.toSet());
    }
}
