package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ExhaustedBuffersIT {
    @Test
    void memberLogsOnceCountsAndIsNotReadyUntilItRecovers(@TempDir Path directory) throws Exception {
        Program program = Binaries.metastore()
                .withFlags("--memory-budget=256MiB")
                .withJavaOption("-Dio.netty.maxDirectMemory=" + (8 << 20));
        try (ProcessMember member = new ProcessMember(program, directory.resolve("m")).start()) {
            ManagedChannel channel = member.channel();
            try {
                KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel).withWaitForReady();
                for (int i = 0; i < 100; i++) {
                    kv.put(Requests.put("k" + i, new byte[100_000]));
                }
                assertThat(get(member, "/readyz").statusCode()).isEqualTo(200);
                RangeRequest all = Requests.range("k", "l");
                for (int i = 0; i < 2; i++) {
                    assertThatThrownBy(() -> kv.range(all)).isInstanceOf(StatusRuntimeException.class);
                }
            } finally {
                channel.shutdownNow();
            }

            Eventually.await(
                    Duration.ofSeconds(10),
                    member::logTail,
                    () -> get(member, "/readyz").body().contains("[-]resources failed: network buffers"));
            assertThat(get(member, "/livez").statusCode()).isEqualTo(200);
            assertThat(get(member, "/metrics").body())
                    .containsPattern("metastore_serving_failures_total.cause=.network_memory.. [1-9]");
            assertThat(member.log().lines().filter(line -> line.contains("network_memory")))
                    .hasSize(1);
            Eventually.await(
                    Duration.ofSeconds(60),
                    member::logTail,
                    () -> get(member, "/readyz").statusCode() == 200);
        }
    }

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private HttpResponse<String> get(ProcessMember member, String path) throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create(member.clientUrl() + path)).build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
