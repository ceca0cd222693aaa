package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.member.startup.StoreAdmin;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.watch.ChangeListener;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("long")
class LaggingFollowerTest {
    private final CountDownLatch resumed = new CountDownLatch(1);

    @Test
    void stuckFollowerSlowsABulkWriterWithoutFailingItAndIsNotReady(@TempDir Path directory) throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 3, Map.of(Flag.ELECTION_TIMEOUT, "2000"))) {
            LocalMember leader = cluster.awaitLeader();
            List<LocalMember> followers = cluster.members().stream()
                    .filter(member -> member != leader)
                    .toList();
            LocalMember stuck = followers.get(0);
            LocalMember writer = followers.get(1);
            // Calls in process bypass the write window.
            ManagedChannel channel = NettyChannelBuilder.forTarget(
                            writer.server().clientEndpoints().get(0))
                    .usePlaintext()
                    .build();
            try {
                blockApply(stuck);
                while (metric(writer, "metastore_write_pacing_seconds_total") == 0) {
                    writeInBulk(channel);
                }
                assertThat(metric(stuck, "metastore_apply_lag_seconds")).isPositive();
                assertThat(stuck.get("/readyz")).startsWith("503").contains("[-]linearizable_read failed");
            } finally {
                resumed.countDown();
                channel.shutdownNow();
            }

            Eventually.await(
                    LocalCluster.BOUND,
                    () -> "the follower catches up",
                    () -> metric(stuck, "metastore_apply_lag_seconds") == 0);
            assertThat(stuck.get("/readyz")).startsWith("200");
            assertThat(cluster.failures).isEmpty();
        }
    }

    private static void writeInBulk(Channel channel) throws Exception {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + i))));
        }
        List<Future<TxnResponse>> writes = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            writes.add(KVGrpc.newFutureStub(channel).txn(txn.build()));
        }
        for (Future<TxnResponse> write : writes) {
            write.get();
        }
    }

    private static double metric(LocalMember member, String name) {
        return member.get("/metrics")
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }

    private void blockApply(LocalMember member) throws ReflectiveOperationException {
        Field replica = StoreAdmin.class.getDeclaredField("replica");
        replica.setAccessible(true);
        ((Replica) replica.get(new MemberControl(member.server()).admin()))
                .state()
                .addListener(new ChangeListener() {
                    @Override
                    public void published(long revision, List<Change> changes) {
                        Uninterruptibles.awaitUninterruptibly(resumed);
                    }

                    @Override
                    public void compacted(long compactRevision) {}

                    @Override
                    public void reset() {}
                });
    }
}
