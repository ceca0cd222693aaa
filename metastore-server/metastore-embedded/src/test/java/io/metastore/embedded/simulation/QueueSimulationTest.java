package io.metastore.embedded.simulation;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.QueueFullException;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.testing.Ports;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs producers and workers through a {@link FaultyNetwork}, while consumers stop, lose their claims and meet compactions. The queue
 * needs watches, so the store is a member. The seed chooses the faults, and the threads their order. Options: {@code -Dseed} and
 * {@code -Dqueue.seeds}.
 */
@Tag("long")
class QueueSimulationTest {
    private static final int CLIENTS = 3;
    private static final int JOBS = 60;
    private static final int ATTEMPTS = 3;
    private static final int MAX_REQUEST_BYTES = 16_384;

    private static final int BACKLOG = 2000;

    /** With this padding, a job is about the largest that the queue accepts. */
    private static final String PADDING = " ".repeat(MAX_REQUEST_BYTES - 5200);

    private interface History {
        void run(long seed, MetaStoreClient store, Channel channel) throws Exception;
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void everyJobIsCompletedOnceOrIsADeadLetter() throws Exception {
        forEachSeed(QueueSimulationTest::checkOutcomes);
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void costOfAJobDoesNotGrowWithTheBacklog() throws Exception {
        forEachSeed(QueueSimulationTest::checkCosts);
    }

    private static void forEachSeed(History history) throws Exception {
        URI url = Ports.freeUrl();
        ManagedChannel channel = Grpc.newChannelBuilder(url.getAuthority(), InsecureChannelCredentials.create())
                .build();
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try (MetaStore store = MetaStore.inMemory()
                .listen(url)
                .flags("--unsafe-no-fsync", "--max-request-bytes=" + MAX_REQUEST_BYTES)
                .start()) {
            long first = Long.getLong("seed", 7);
            System.out.println("first seed " + first);
            List<Future<Boolean>> histories = LongStream.range(first, first + Integer.getInteger("queue.seeds", 4))
                    .mapToObj(seed -> threads.submit(() -> {
                        history.run(seed, store.client(), channel);
                        return true;
                    }))
                    .toList();
            for (Future<Boolean> finished : histories) {
                finished.get(3, TimeUnit.MINUTES);
            }
        } finally {
            threads.shutdownNow();
            channel.shutdownNow();
        }
    }

    private static void checkOutcomes(long seed, MetaStoreClient store, Channel channel) throws Exception {
        Random random = new Random(seed);
        String namespace = seed + "/";
        MetaStoreClient direct = store.withNamespace(namespace);
        FaultyNetwork network =
                new FaultyNetwork(random, 20, (method, request) -> call(channel, method, request), () -> {});
        try (ClientRuntime runtime = new ClientRuntime()) {
            List<MetaStoreClient> clients = Stream.generate(
                            () -> network.connect(runtime, channel).withNamespace(namespace))
                    .limit(CLIENTS)
                    .toList();
            List<WorkQueue> queues = new ArrayList<>(
                    clients.stream().map(client -> consume(client, random)).toList());
            Set<String> added = new HashSet<>();
            Set<String> unknown = new HashSet<>();
            for (int job = 0; job < JOBS; job++) {
                int client = random.nextInt(CLIENTS);
                String value = (job % 5 == 0 ? "poison" : "job") + job;
                try {
                    queues.get(client)
                            .add(
                                    job % 10 == 0 ? value + PADDING : value,
                                    Duration.ofMillis(random.nextInt(4) == 0 ? 200 : 0));
                    added.add(value);
                } catch (OutcomeUnknownException failure) {
                    unknown.add(value);
                } catch (RejectedException neverAdded) {
                    // The check below finds the job if it was. After NOSPACE, a client refuses all jobs for a second.
                    Thread.sleep(neverAdded instanceof QueueFullException ? 1000 : 0);
                }
                switch (random.nextInt(12)) {
                    case 0 ->
                        queues.set(client, consume(clients.get(client), random)).close();
                    case 1 ->
                        direct.scan("q/claims/").stream().limit(1).forEach(claim -> revoke(channel, claim.leaseId()));
                    case 2 -> compact(direct);
                    default -> {}
                }
            }
            network.heal();
            await(() -> direct.count(Query.prefix("q/jobs/")) + direct.count(Query.prefix("q/state/")) == 0);
            queues.forEach(WorkQueue::close);

            List<KeyValue> completed = direct.scan("done/").stream().toList();
            List<String> finished = Stream.concat(completed.stream(), direct.scan("q/dead/jobs/").stream())
                    .map(entry -> entry.value().strip())
                    .toList();
            assertThat(finished)
                    .as("seed %d", seed)
                    .doesNotHaveDuplicates()
                    .containsAll(added)
                    .isSubsetOf(Sets.union(added, unknown));
            assertThat(completed)
                    .as("seed %d", seed)
                    .hasSizeGreaterThan(JOBS / 3)
                    .allMatch(result -> result.version() == 1 && result.value().startsWith("job"));
            assertThat(direct.scan("q/state/")).isEmpty();
            assertThat(direct.count(Query.prefix("q/dead/errors/")))
                    .as("seed %d", seed)
                    .isEqualTo(finished.size() - completed.size());
        }
    }

    /** Jobs pass a backlog of delayed ones while requests fail. An operator then deletes that backlog. */
    private static void checkCosts(long seed, MetaStoreClient store, Channel channel) throws Exception {
        String namespace = seed + "/";
        MetaStoreClient direct = store.withNamespace(namespace);
        AtomicLong requests = new AtomicLong();
        AtomicLong bytes = new AtomicLong();
        FaultyNetwork network = new FaultyNetwork(
                new Random(seed),
                20,
                (method, request) -> {
                    requests.incrementAndGet();
                    MessageLite response = (MessageLite) call(channel, method, request);
                    bytes.addAndGet(response.getSerializedSize());
                    return response;
                },
                () -> {});
        network.heal();
        WorkQueue producer = WorkQueue.on(direct, "q/");
        for (List<Integer> ids :
                Lists.partition(IntStream.range(0, BACKLOG).boxed().toList(), 50)) {
            direct.transact(tx -> ids.stream().allMatch(id -> producer.add(tx, "later" + id, "", Duration.ofDays(1))));
        }
        try (ClientRuntime runtime = new ClientRuntime()) {
            List<WorkQueue> queues = Stream.generate(
                            () -> WorkQueue.on(network.connect(runtime, channel).withNamespace(namespace), "q/"))
                    .limit(CLIENTS)
                    .toList();
            queues.forEach(queue -> queue.consume(2, job -> {}));
            await(() -> direct.count(Query.prefix("q/idle/")) == CLIENTS);
            requests.set(0);
            bytes.set(0);

            network.resumeFaults();
            for (int job = 0; job < JOBS; job++) {
                producer.add("now");
                Thread.sleep(20);
            }
            network.heal();
            await(() -> producer.size() == BACKLOG);
            System.out.println("seed " + seed + ", requests " + requests + ", bytes " + bytes);
            assertThat(requests).as("seed %d", seed).hasValueLessThan(20 * JOBS);
            // One listing of the backlog has over 200 KB.
            assertThat(bytes).as("bytes received, seed %d", seed).hasValueLessThan(2500 * JOBS);

            requests.set(0);
            direct.deletePrefix("q/jobs/");
            await(() -> direct.count(Query.prefix("q/state/")) == 0);
            System.out.println("seed " + seed + ", requests after the deletion " + requests);
            assertThat(requests).as("seed %d", seed).hasValueLessThan(BACKLOG / 5);
            queues.forEach(WorkQueue::close);
        }
    }

    private static WorkQueue consume(MetaStoreClient client, Random random) {
        WorkQueue queue = WorkQueue.on(client, "q/", Duration.ofSeconds(2));
        queue.consume(2, ATTEMPTS, job -> {
            Thread.sleep(random.nextInt(30));
            if (job.value().startsWith("poison") || random.nextInt(8) == 0) {
                throw new IOException("expected by the test ".repeat(50));
            }
            job.complete(Op.put("done/" + job.id(), job.value()));
        });
        return queue;
    }

    private static void compact(MetaStoreClient client) {
        try {
            client.compact(client.put("compacted", ""));
        } catch (RejectedException byAnotherHistory) {
            assertThat(byAnotherHistory.reason()).isEqualTo(Reason.COMPACTED);
        }
    }

    private static void revoke(Channel channel, long lease) {
        try {
            LeaseGrpc.newBlockingStub(channel)
                    .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
        } catch (StatusRuntimeException byItsOwner) {
            assertThat(byItsOwner.getStatus().getCode()).isEqualTo(Status.Code.NOT_FOUND);
        }
    }

    @SuppressWarnings("unchecked") // the network passes the method's request type
    private static Object call(Channel channel, MethodDescriptor<?, ?> method, Object request) {
        try {
            return Uninterruptibles.getUninterruptibly(ClientCalls.futureUnaryCall(
                    channel.newCall((MethodDescriptor<Object, Object>) method, CallOptions.DEFAULT), request));
        } catch (ExecutionException failed) {
            throw Status.fromThrowable(failed).asRuntimeException();
        }
    }
}
