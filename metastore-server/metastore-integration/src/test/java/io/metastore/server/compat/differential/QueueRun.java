package io.metastore.server.compat.differential;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Compares locks and elections on both sides: the waiters, the acquisition order, the responses and the observed
 * leaders. The expected waiters are derived from the keys, which are also compared.
 */
final class QueueRun {
    static final String[] NAMES = {"l", "", "e/f"};

    private static final Duration BOUND = Duration.ofSeconds(20);
    private static final int MAX_WAITING = 6;

    private final LockStep run;
    private final List<Waiting> waiting = new ArrayList<>();
    private final List<LeaderWatch> observers = new ArrayList<>();

    /** A call that is blocked on both servers, and its queue key. */
    private record Waiting(
            Rpc rpc,
            String name,
            ByteString key,
            long createRevision,
            Context.CancellableContext caller,
            CompletableFuture<RpcResult> first,
            CompletableFuture<RpcResult> second) {}

    QueueRun(LockStep run) {
        this.run = run;
        for (String name : NAMES) {
            observers.add(new LeaderWatch(name, run.first(), run.second()));
        }
    }

    int waiting() {
        return waiting.size();
    }

    /** Reads and compares the queue keys of a lock or election. */
    List<KeyValue> keys(String name) {
        return run.call(Rpc.of(KVGrpc.getRangeMethod(), Requests.range(Keys.utf8(name + "/"), Keys.utf8(name + "0"))))
                .message(RangeResponse.class)
                .getKvsList();
    }

    /** Locks or campaigns. Both servers must respond, or both must block while the caller has a predecessor. */
    void enter(String name, long lease, boolean leaseExists, Rpc rpc) {
        ByteString key = Keys.utf8(name + "/" + Long.toString(lease, 16));
        List<KeyValue> queue = keys(name);
        Optional<KeyValue> own = in(queue, key);
        if (own.isPresent() && own.get().getVersion() == 1) {
            // MetaStore would rewrite the key for the repeated call, and etcd would not.
            run.call(Rpc.of(
                    KVGrpc.getPutMethod(),
                    PutRequest.newBuilder()
                            .setKey(key)
                            .setIgnoreValue(true)
                            .setIgnoreLease(true)
                            .build()));
            settle();
        }
        boolean mustWait = own.isPresent() ? !isFirst(own.get(), queue) : leaseExists && !queue.isEmpty();
        if (!mustWait) {
            run.call(rpc);
            return;
        }
        if (waiting.size() >= MAX_WAITING) {
            return;
        }
        run.remember("begin " + rpc);
        Context.CancellableContext caller = Context.ROOT.withCancellation();
        CompletableFuture<RpcResult> first = begin(caller, rpc, run.first());
        CompletableFuture<RpcResult> second = begin(caller, rpc, run.second());
        ByteString value = rpc.request() instanceof CampaignRequest campaign
                ? campaign.getValue()
                : own.map(KeyValue::getValue).orElse(ByteString.EMPTY);
        for (Side side : List.of(run.first(), run.second())) {
            Eventually.await(
                    BOUND,
                    () -> side.name() + " queues " + key.toStringUtf8(),
                    () -> at(side, key)
                            .filter(queued -> queued.getValue().equals(value))
                            .isPresent());
        }
        waiting.add(new Waiting(
                rpc, name, key, at(run.first(), key).orElseThrow().getCreateRevision(), caller, first, second));
    }

    private static CompletableFuture<RpcResult> begin(Context caller, Rpc rpc, Side side) {
        Context before = caller.attach();
        try {
            return rpc.on(side.channel());
        } finally {
            caller.detach(before);
        }
    }

    /** Cancels a waiter. It must have its own key, because only that key's deletion shows that the cancel completed. */
    void cancelWaiter(int index) {
        Waiting one = waiting.get(index);
        boolean sharesItsKey =
                waiting.stream().anyMatch(other -> other != one && other.key().equals(one.key()));
        if (sharesItsKey || in(keys(one.name()), one.key()).isEmpty()) {
            return;
        }
        run.remember("give up " + one.rpc());
        one.caller().cancel(null);
        waiting.remove(one);
        for (Side side : List.of(run.first(), run.second())) {
            Eventually.await(
                    BOUND,
                    () -> side.name() + " drops " + one.key().toStringUtf8(),
                    () -> at(side, one.key()).isEmpty());
        }
    }

    /** Checks that exactly the waiters without a predecessor get responses, and that observers see the leader. */
    void settle() {
        for (Iterator<Waiting> each = waiting.iterator(); each.hasNext(); ) {
            Waiting one = each.next();
            // If the waiter's key was deleted or reused, it still waits for its original predecessors.
            if (one.first().isDone() || one.second().isDone() || isNext(one)) {
                RpcResult first = one.first()
                        .orTimeout(BOUND.toSeconds(), TimeUnit.SECONDS)
                        .join();
                RpcResult second = one.second()
                        .orTimeout(BOUND.toSeconds(), TimeUnit.SECONDS)
                        .join();
                if (!etcdGrantsWithoutItsKey(one)) {
                    run.compareResults(one.rpc(), first, second);
                }
                each.remove();
            }
        }
        for (LeaderWatch observer : observers) {
            keys(observer.name()).stream()
                    .min(Comparator.comparingLong(KeyValue::getCreateRevision))
                    .filter(leader -> !leader.equals(observer.seen()))
                    .ifPresent(leader -> seesLeader(observer, leader));
        }
    }

    /** MetaStore fails such a call, as {@code LockServiceTest} and {@code ElectionServiceTest} check. */
    private boolean etcdGrantsWithoutItsKey(Waiting one) {
        return in(keys(one.name()), one.key())
                .map(own -> own.getCreateRevision() != one.createRevision())
                .orElse(one.rpc().request() instanceof CampaignRequest);
    }

    private boolean isNext(Waiting one) {
        List<KeyValue> queue = keys(one.name());
        return in(queue, one.key()).filter(own -> isFirst(own, queue)).isPresent();
    }

    private void seesLeader(LeaderWatch observer, KeyValue leader) {
        LeaderRequest request =
                LeaderRequest.newBuilder().setName(Keys.utf8(observer.name())).build();
        List<RpcResult> received = observer.receivedUpTo(leader, BOUND);
        run.compareResults(Rpc.of(ElectionGrpc.getObserveMethod(), request), received.get(0), received.get(1));
    }

    private static Optional<KeyValue> in(List<KeyValue> queue, ByteString key) {
        return queue.stream().filter(each -> each.getKey().equals(key)).findFirst();
    }

    private static boolean isFirst(KeyValue own, List<KeyValue> queue) {
        return queue.stream().allMatch(each -> each.getCreateRevision() >= own.getCreateRevision());
    }

    private static Optional<KeyValue> at(Side side, ByteString key) {
        Rpc read = Rpc.of(
                KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
        return in(read.on(side.channel()).join().message(RangeResponse.class).getKvsList(), key);
    }
}
