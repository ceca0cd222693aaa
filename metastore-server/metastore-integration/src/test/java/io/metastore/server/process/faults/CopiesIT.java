package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Copies of the volumes run beside their original, with the same certificates, while its members restart in turn under load. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class CopiesIT {
    private static final String WAITING = "waiting for the cluster to list this server";

    /** The members that are not restarting. A writer holds a member's entry during each call. */
    private final Map<ProcessMember, ManagedChannel> serving = new ConcurrentHashMap<>();

    private final AtomicInteger written = new AtomicInteger();
    private volatile boolean writing = true;

    @Test
    void originalFailsNoCallAndSharesNoKey(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        Program server = Binaries.metastore().withAssertions().withFlags("--memory-budget=256MiB");
        TestCa ca = new TestCa(directory, "cluster");
        TestCa.Issued root = ca.issue("root");
        Consumer<ProcessMember> secure =
                member -> member.withMutualTls(ca.certificate(), root.certificate(), root.key());
        try (ProcessCluster original =
                        ProcessCluster.of(server, Files.createDirectory(directory.resolve("original")), 3, secure);
                ProcessCluster all =
                        ProcessCluster.of(server, Files.createDirectory(directory.resolve("all")), 3, secure);
                ProcessCluster one =
                        ProcessCluster.of(server, Files.createDirectory(directory.resolve("one")), 1, secure)) {
            List.of(original, all, one).forEach(cluster -> cluster.members().forEach(member -> member.inState("auto")));
            original.start().members().forEach(member -> new AdminClient(member).awaitLinearizableRead());
            RootByCertificate.enableAuth(original.member(0));
            original.members().forEach(member -> serving.put(member, member.channel()));
            CompletableFuture<Void> load = CompletableFuture.runAsync(this::write);
            try {
                for (int i = 0; i < 3; i++) {
                    ProcessMember member = original.member(i);
                    List<ProcessMember> copies =
                            i == 0 ? List.of(all.member(0), one.member(0)) : List.of(all.member(i));
                    restart(member, load, copies);
                }
                all.members().forEach(ProcessMember::launch);
                ProcessMember forced = one.member(0);
                forced.runBy(forced.program().withFlags("--force-new-cluster"));
                forced.start();
                for (ProcessMember copy : all.members()) {
                    Eventually.await(
                            FaultContext.WORK_TIMEOUT,
                            copy::logTail,
                            () -> copy.log().contains(WAITING));
                }
                ManagedChannel toCopy = forced.channel();
                put(toCopy, "copy");
                long copied = count(toCopy, "original/");

                for (ProcessMember member : original.members()) {
                    restart(member, load, List.of());
                }

                // A clone of a whole machine has the flags of its original.
                ProcessMember clone = all.member(2);
                clone.kill();
                assertThat(clone.advertising(original.member(2).peerPort()).startRefused())
                        .contains("another process serves as this member");
                awaitWrites(load);

                writing = false;
                load.get();
                assertThat(count(toCopy, "original/")).isEqualTo(copied).isPositive();
                toCopy.shutdownNow();
                for (ProcessMember member : original.members()) {
                    assertThat(count(serving.get(member), "original/")).isEqualTo(written.get());
                    assertThat(count(serving.get(member), "copy")).isZero();
                    assertThat(member.log()).doesNotContain("permanently removed", "history mismatch", "CORRUPT");
                }
                assertThat(all.members().subList(0, 2)).allMatch(copy -> copy.isAlive() && !copy.hasBeenReady());
                System.out.println(written + " writes, none failed");
            } finally {
                writing = false;
                serving.values().forEach(ManagedChannel::shutdownNow);
            }
        }
    }

    /** @param copies get a copy of its volume while it is stopped */
    private void restart(ProcessMember member, CompletableFuture<Void> load, List<ProcessMember> copies)
            throws IOException {
        awaitWrites(load);
        serving.remove(member).shutdownNow();
        assertThat(member.stop()).isZero();
        for (ProcessMember copy : copies) {
            FileTrees.copy(member.dataDir(), copy.dataDir());
        }
        awaitWrites(load);
        new AdminClient(member.start()).awaitLinearizableRead();
        serving.put(member, member.channel());
    }

    private void awaitWrites(CompletableFuture<Void> load) {
        int target = written.get() + 50;
        Eventually.await(FaultContext.WORK_TIMEOUT, () -> "writes", () -> load.isDone() || written.get() >= target);
        load.getNow(null); // throws the failure of a call
    }

    private void write() {
        while (writing) {
            serving.keySet()
                    .forEach(member -> serving.computeIfPresent(member, (same, channel) -> {
                        put(channel, "original/" + written.get());
                        written.incrementAndGet();
                        return channel;
                    }));
        }
    }

    private static void put(ManagedChannel channel, String key) {
        kv(channel).put(Requests.put(key));
    }

    private static long count(ManagedChannel channel, String prefix) {
        return kv(channel)
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(prefix))
                        .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                        .setCountOnly(true)
                        .build())
                .getCount();
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel).withDeadlineAfter(FaultContext.WORK_TIMEOUT);
    }
}
