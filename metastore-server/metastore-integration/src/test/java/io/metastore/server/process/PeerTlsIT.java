package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.net.tls.TestCa.Issued;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests three member processes that use peer TLS. */
@Timeout(120)
class PeerTlsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    void clusterWithPeerCertificatesSurvivesLossOfOneMember() throws Exception {
        TestCa ca = new TestCa(directory, "peers");
        Issued issued = ca.issue("member");
        try (ProcessCluster cluster = started(
                "--peer-cert-file=" + issued.certificate(),
                "--peer-key-file=" + issued.key(),
                "--peer-trusted-ca-file=" + ca.certificate(),
                "--peer-client-cert-auth")) {
            eachWritesAndAllRead(cluster);

            ProcessMember lost = cluster.member(0);
            lost.kill();
            Eventually.answer(TIMEOUT, () -> put(cluster.member(1), "after"));
            lost.start();

            assertThat(value(lost, "after")).isEqualTo("v");
        }
    }

    private ProcessCluster started(String... flags) {
        Program program = Binaries.metastore().withEnvironment("METASTORE_HEAP", "160m");
        return ProcessCluster.withPeerTls(program.withFlags(flags), directory, 3)
                .start();
    }

    private static void eachWritesAndAllRead(ProcessCluster cluster) {
        assertThat(cluster.member(0).peerUrl()).startsWith("https://");
        for (ProcessMember writer : cluster.members()) {
            put(writer, "of-" + writer.memberName());
            for (ProcessMember reader : cluster.members()) {
                assertThat(value(reader, "of-" + writer.memberName())).isEqualTo("v");
            }
        }
    }

    private static boolean put(ProcessMember member, String key) {
        return with(member, kv -> {
            kv.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8("v"))
                    .build());
            return true;
        });
    }

    /** Returns the value from a linearizable read. */
    private static String value(ProcessMember member, String key) {
        return with(
                member,
                kv -> kv.range(RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .build())
                        .getKvs(0)
                        .getValue()
                        .toStringUtf8());
    }

    private static <T> T with(ProcessMember member, Function<KVGrpc.KVBlockingStub, T> call) {
        ManagedChannel channel = member.channel();
        try {
            return call.apply(KVGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS));
        } finally {
            channel.shutdownNow();
        }
    }
}
