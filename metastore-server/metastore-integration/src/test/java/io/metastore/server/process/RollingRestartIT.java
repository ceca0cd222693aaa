package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts three members in turn while clients read and write. {@code -Drestart.keys} sets the number of keys. With {@code
 * -Drestart.from}, the launcher of an earlier release, the cluster starts on that release and each restart is an upgrade.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
class RollingRestartIT {

    private static final int KEYS = Integer.getInteger("restart.keys", 5_000);
    private static final int VALUE_BYTES = 100;
    private static final int CLIENTS = 6;
    private static final int PUTS_PER_TXN = 100;
    private static final int TXNS_IN_FLIGHT = 16;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long CALL_SECONDS = 15;
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final AtomicLong completed = new AtomicLong();
    private final Map<String, AtomicLong> retried = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean stopped = new AtomicBoolean();

    @Test
    void clientsAreServedDuringRollingRestart(@TempDir Path directory) throws Exception {
        Program program = Binaries.metastore();
        String release = System.getProperty("restart.from");
        Program initial = release == null ? program : Program.of(Binaries.METASTORE, Path.of(release));
        try (ProcessCluster cluster = new ProcessCluster(initial, directory, 3).start()) {
            fill(cluster.member(0));
            List<Thread> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                int number = i;
                Thread client = new Thread(() -> new Client(cluster, number).run(), "client-" + i);
                client.start();
                clients.add(client);
            }
            try {
                for (ProcessMember member : cluster.members()) {
                    awaitResponses(200);
                    assertThat(member.stop()).isIn(release == null ? List.of(0) : List.of(0, 143));
                    awaitResponses(200);
                    long started = System.nanoTime();
                    member.runBy(program).start();
                    System.out.printf(
                            "%s serves %d keys again after %.1f s%n",
                            member.memberName(), KEYS, (System.nanoTime() - started) / 1e9);
                    long keys = Eventually.answer(TIMEOUT, () -> countKeys(member));
                    assertThat(keys).isEqualTo(KEYS);
                }
                awaitResponses(200);
            } finally {
                stopped.set(true);
                for (Thread client : clients) {
                    client.join();
                }
            }
            System.out.printf("%d calls completed, retried: %s%n", completed.get(), retried);
            assertThat(failures).isEmpty();
            awaitEqualHashes(cluster);
        }
    }

    private void awaitResponses(long more) {
        long wanted = completed.get() + more;
        Eventually.await(TIMEOUT, () -> "clients are served", () -> completed.get() >= wanted || !failures.isEmpty());
        assertThat(failures).isEmpty();
    }

    private static String key(int number) {
        return "key/%09d".formatted(number);
    }

    private static ByteString value(long sequence) {
        byte[] value = new byte[VALUE_BYTES];
        ByteString head = ByteString.copyFromUtf8("%016d".formatted(sequence));
        head.copyTo(value, 0);
        return ByteString.copyFrom(value);
    }

    private static void fill(ProcessMember member) throws Exception {
        ManagedChannel channel = member.channel();
        try {
            KVGrpc.KVFutureStub stub = KVGrpc.newFutureStub(channel).withWaitForReady();
            Deque<ListenableFuture<?>> inFlight = new ArrayDeque<>();
            for (int from = 0; from < KEYS; from += PUTS_PER_TXN) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = from; i < Math.min(KEYS, from + PUTS_PER_TXN); i++) {
                    txn.addSuccess(Requests.op(Requests.put(key(i), value(0))));
                }
                inFlight.add(stub.txn(txn.build()));
                if (inFlight.size() == TXNS_IN_FLIGHT) {
                    inFlight.remove().get();
                }
            }
            for (ListenableFuture<?> txn : inFlight) {
                txn.get();
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private static long countKeys(ProcessMember member) {
        return TestClient.of(member)
                .kv()
                .withDeadlineAfter(5, TimeUnit.SECONDS)
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key(0)))
                        .setRangeEnd(ByteString.copyFromUtf8(key(KEYS)))
                        .setCountOnly(true)
                        .build())
                .getCount();
    }

    private static void awaitEqualHashes(ProcessCluster cluster) {
        Eventually.await(TIMEOUT, () -> "all members have the same hash", () -> {
            List<HashKVResponse> hashes = new ArrayList<>();
            for (ProcessMember member : cluster.members()) {
                ManagedChannel channel = member.channel();
                try {
                    hashes.add(TestClient.of(channel).within(TIMEOUT).hash());
                } finally {
                    channel.shutdownNow();
                }
            }
            return hashes.stream().map(HashKVResponse::getHash).distinct().count() == 1
                    && hashes.stream()
                                    .map(HashKVResponse::getHashRevision)
                                    .distinct()
                                    .count()
                            == 1;
        });
    }

    /**
     * Writes increasing numbers to its own keys, and checks that no read returns less than the last acknowledged one.
     * Fails over to the next member if one is unavailable.
     */
    private final class Client {
        private final List<ManagedChannel> channels;
        private final int number;
        private final Random random;
        private final Map<Integer, Long> written = new HashMap<>();
        private int member;
        private long sequence;

        Client(ProcessCluster cluster, int number) {
            this.channels =
                    cluster.members().stream().map(ProcessMember::channel).toList();
            this.number = number;
            this.random = new Random(number);
            this.member = number % channels.size();
        }

        void run() {
            try {
                while (!stopped.get() && failures.isEmpty()) {
                    int key = random.nextInt(KEYS / CLIENTS) * CLIENTS + number;
                    if (random.nextBoolean()) {
                        write(key);
                    } else {
                        read(key);
                    }
                }
            } catch (RuntimeException | AssertionError e) {
                failures.add("client %d: %s".formatted(number, e));
            } finally {
                channels.forEach(ManagedChannel::shutdownNow);
            }
        }

        private void write(int key) {
            long next = ++sequence;
            call(stub -> stub.put(Requests.put(key(key), value(next))));
            written.put(key, next);
        }

        private void read(int key) {
            long acknowledged = written.getOrDefault(key, 0L);
            KeyValue found = call(stub -> stub.range(Requests.get(key(key)))).getKvs(0);
            long seen = Long.parseLong(found.getValue().substring(0, 16).toStringUtf8());
            assertThat(seen).as(key(key)).isGreaterThanOrEqualTo(acknowledged);
        }

        private <T> T call(Function<KVGrpc.KVBlockingStub, T> request) {
            long limit = System.nanoTime() + TIMEOUT.toNanos();
            while (true) {
                try {
                    T response = request.apply(KVGrpc.newBlockingStub(channels.get(member))
                            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS));
                    completed.incrementAndGet();
                    return response;
                } catch (StatusRuntimeException failed) {
                    if (failed.getStatus().getCode() != Status.Code.UNAVAILABLE || System.nanoTime() > limit) {
                        throw failed;
                    }
                    retried.computeIfAbsent(text(failed.getStatus()), any -> new AtomicLong())
                            .incrementAndGet();
                    member = (member + 1) % channels.size();
                    // Back off to avoid spinning on a stopped member.
                    LockSupport.parkNanos(BACKOFF_NANOS);
                }
            }
        }

        private static String text(Status status) {
            String description = String.valueOf(status.getDescription());
            return description.startsWith("etcdserver") ? description : "connection";
        }
    }
}
