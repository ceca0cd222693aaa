package io.metastore.server.process.faults;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.nCopies;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.server.internal.features.backup.SnapshotCommand;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.LoadClient;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import io.metastore.server.process.history.Call;
import io.metastore.server.process.history.Call.Outcome;
import io.metastore.storage.backup.SnapshotStatus;
import io.metastore.storage.bolt.BoltFile;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Responses stay true where a member reaches a limit or lags: with large responses at 256 MiB, at the quota, in the backup of
 * a paused follower, and for an abandoned lease while leaders change. The usual load runs throughout, and its history is checked.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("faults")
class TrueResponsesIT {
    private static final Duration TIMEOUT = FaultContext.WORK_TIMEOUT;
    private static final int MEMBERS = 3;
    private static final int VALUE_BYTES = 700 << 10;
    private static final long LEASE = 999;
    private static final Duration TTL = Duration.ofSeconds(6);

    private final long seed = Long.getLong("seed", new Random().nextLong());
    private final AtomicInteger ids = new AtomicInteger();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void responsesAreTrueAtTheLimits() throws Exception {
        System.out.println("seed " + seed);
        Program server =
                Binaries.metastore().withAssertions().withFlags("--memory-budget=256MiB", "--quota-backend-bytes=10MB");
        FaultReport report = new FaultReport();
        try (ProcessCluster cluster = new ProcessCluster(server, directory, MEMBERS).start();
                ClusterLoad load = new ClusterLoad(cluster, seed, false, new Pace(true))) {
            load.start();
            backUpLaggingFollower(cluster, load);
            Future<?> leaderChanges = threads.submit(() -> abandonLease(load));
            requestLargeResponses(load);
            fillQuota(load);
            leaderChanges.get();
            load.stop();
            new FaultRound(
                            server,
                            directory,
                            new FaultRound.Plan(MEMBERS, seed, List.of(), false, true, TIMEOUT),
                            report)
                    .check(load);
            backUpSurvivor(cluster);
        } finally {
            threads.shutdownNow();
        }
        assertThat(report.violations()).as("%s", report).isEmpty();
    }

    private void backUpLaggingFollower(ProcessCluster cluster, ClusterLoad load) throws Exception {
        int leader = load.leadership().await();
        int follower = (leader + 1) % MEMBERS;
        LoadClient writer = load.newClient(leader, TIMEOUT);
        cluster.member(follower).pause();
        long acknowledged = 0;
        for (int i = 0; i < 4; i++) {
            Call put = call(writer, "probe/large/" + i, VALUE_BYTES, List.of());
            acknowledged =
                    ((TxnResponse) requireNonNull(put.response())).getHeader().getRevision();
        }
        Iterator<SnapshotResponse> chunks = maintenance(load, follower).snapshot(SnapshotRequest.getDefaultInstance());
        cluster.member(follower).resume();

        Path file = directory.resolve("backup.db");
        try (OutputStream out = Files.newOutputStream(file)) {
            while (chunks.hasNext()) {
                chunks.next().getBlob().writeTo(out);
            }
        }
        try (BoltFile saved = BoltFile.open(file)) {
            assertThat(SnapshotStatus.of(saved).revision())
                    .as("the backup's revision")
                    .isGreaterThanOrEqualTo(acknowledged);
        }
    }

    private void backUpSurvivor(ProcessCluster cluster) {
        assertThat(save(cluster, "confirmed.db", 0)).startsWith("Snapshot saved");
        cluster.member(1).kill();
        cluster.member(2).kill();
        assertThat(save(cluster, "confirmed.db", 1)).contains("confirmed.db was not replaced");
        assertThat(save(cluster, "survivor.db", 0))
                .startsWith("Warning: the member has no leader")
                .contains("Snapshot saved");
    }

    private String save(ProcessCluster cluster, String file, int exitCode) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream print = new PrintStream(output, true, UTF_8);
        List<String> arguments = List.of(
                "save",
                directory.resolve(file).toString(),
                "--endpoints=" + cluster.member(0).clientUrl());
        assertThat(SnapshotCommand.run(arguments, Map.of(), print, print))
                .as("%s", output)
                .isEqualTo(exitCode);
        return output.toString(UTF_8);
    }

    /** Each term is shorter than the TTL, and longer than half of it. */
    private void abandonLease(ClusterLoad load) {
        var leases = LeaseGrpc.newBlockingStub(load.channel(0));
        long granted = System.nanoTime();
        leases.leaseGrant(Requests.grant(LEASE, TTL.toSeconds()));
        Eventually.Condition expired = () -> leases.leaseTimeToLive(
                                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).build())
                        .getTTL()
                < 0;
        for (int changes = 0; !Eventually.holds(TTL.minusSeconds(1), expired); changes++) {
            assertThat(changes)
                    .as("leader changes that an abandoned lease outlives")
                    .isLessThan(5);
            Eventually.await(TIMEOUT, () -> "a leader change", () -> {
                int leader = load.leadership().await();
                long next = status(load, (leader + 1) % MEMBERS).getHeader().getMemberId();
                maintenance(load, leader)
                        .moveLeader(
                                MoveLeaderRequest.newBuilder().setTargetID(next).build());
                return true;
            });
        }
        assertThat(Duration.ofNanos(System.nanoTime() - granted)).isGreaterThanOrEqualTo(TTL);
    }

    private void requestLargeResponses(ClusterLoad load) throws Exception {
        RangeRequest all = Requests.range("probe/large/", "probe/large0");
        RangeRequest one = Requests.get("probe/large/0");
        // Together these exceed the memory for responses, so some wait.
        assertThat(concurrently(load, 12, client -> call(client, "probe/read", 0, List.of(all))))
                .extracting(Call::outcome)
                .contains(Outcome.OK)
                .doesNotContain(Outcome.UNKNOWN);
        for (List<RangeRequest> oversized : List.of(nCopies(16, all), nCopies(64, one))) {
            assertThat(call(load.newClient(1, TIMEOUT), "probe/read", 0, oversized)
                            .outcome())
                    .isEqualTo(Outcome.FAILED);
        }
    }

    private void fillQuota(ClusterLoad load) throws Exception {
        List<Call> last = concurrently(load, 8, client -> {
            Call put;
            do {
                put = call(client, "probe/fill/" + ids.get(), 100 << 10, List.of());
            } while (put.outcome() == Outcome.OK);
            return put;
        });
        assertThat(last).extracting(Call::outcome).containsOnly(Outcome.FAILED);
        StatusResponse full = status(load, 0);
        assertThat(full.getErrorsList()).anyMatch(error -> error.contains("NOSPACE"));
        assertThat(full.getDbSize()).isGreaterThan(full.getDbSizeQuota() * 9 / 10);
    }

    private List<Call> concurrently(ClusterLoad load, int clients, Function<LoadClient, Call> work) throws Exception {
        List<Future<Call>> running = new ArrayList<>();
        for (int i = 0; i < clients; i++) {
            LoadClient client = load.newClient(0, TIMEOUT);
            running.add(threads.submit(() -> work.apply(client)));
        }
        List<Call> calls = new ArrayList<>();
        for (Future<Call> call : running) {
            calls.add(call.get());
        }
        return calls;
    }

    /** Sends a transaction with a put and the reads. */
    private Call call(LoadClient client, String key, int paddingBytes, List<RangeRequest> reads) {
        String id = "limit-" + ids.incrementAndGet();
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder()
                .getRequestPutBuilder()
                .setKey(copyFromUtf8(key))
                .setValue(copyFromUtf8(id + ".0" + "x".repeat(paddingBytes)));
        reads.forEach(read -> txn.addSuccessBuilder().setRequestRange(read));
        return client.call(id, txn.build());
    }

    private static StatusResponse status(ClusterLoad load, int member) {
        return maintenance(load, member).status(StatusRequest.getDefaultInstance());
    }

    private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(ClusterLoad load, int member) {
        return MaintenanceGrpc.newBlockingStub(load.channel(member)).withDeadlineAfter(TIMEOUT);
    }
}
