package io.metastore.embedded.simulation;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;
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

    /** A job with this padding fits into one request with a short error, but not with its handler's. */
    private static final String PADDING = " ".repeat(MAX_REQUEST_BYTES - 1000);

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void everyJobIsCompletedOnceOrIsADeadLetter() throws Exception {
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
                    .mapToObj(seed -> threads.submit(() -> run(seed, store.client(), channel)))
                    .toList();
            for (Future<Boolean> history : histories) {
                history.get();
            }
        } finally {
            threads.shutdownNow();
            channel.shutdownNow();
        }
    }

    private static boolean run(long seed, MetaStoreClient store, Channel channel) throws Exception {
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
            return true;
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
