package io.metastore.server.internal.services.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A call whose request is incomplete keeps the member in its drain, for as long as a test needs. */
@Timeout(60)
class GracefulStopTest {
    private static final Duration BOUND = Duration.ofSeconds(30);

    private final CompletableFuture<Status> status = new CompletableFuture<>();
    private MetaStoreServer server;
    private URI url;
    private ManagedChannel channel;
    private ClientCall<RangeRequest, RangeResponse> call;

    @BeforeEach
    void startACall(@TempDir Path directory) throws Exception {
        server = MetaStoreServer.builder()
                .dataDir(directory)
                .engine(StorageEngine.MEMORY)
                .build()
                .start();
        url = server.clientUrls().get(0);
        channel = ManagedChannelBuilder.forAddress(url.getHost(), url.getPort())
                .usePlaintext()
                .build();
        call = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status result, Metadata trailers) {
                        status.complete(result);
                    }
                },
                new Metadata());
        call.request(1);
        // Also flushes the first call's headers.
        TestClient.of(channel).get("key");
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.close();
    }

    @Test
    void readOutlivesTheGracePeriods() throws Exception {
        CompletableFuture<Void> stopped = beginStop();

        assertThat(Eventually.holds(Duration.ofSeconds(1), status::isDone)).isFalse();
        completeCall();

        assertThat(status.get().getCode()).isEqualTo(Status.Code.OK);
        stopped.get();
    }

    @Test
    void httpClientGetsALastResponse() throws Exception {
        try (Socket socket = new Socket(url.getHost(), url.getPort())) {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            assertThat(head(socket, in)).startsWith("HTTP/1.1 200 OK").doesNotContain("connection: close");
            CompletableFuture<Void> stopped = beginStop();

            // The connection's event loop may learn of the stop after the port has closed.
            List<String> response;
            do {
                response = head(socket, in);
                assertThat(response).startsWith("HTTP/1.1 200 OK");
            } while (!response.contains("connection: close"));
            assertThat(in.readLine()).isNull();
            completeCall();
            stopped.get();
        }
    }

    private CompletableFuture<Void> beginStop() {
        CompletableFuture<Void> stopped = CompletableFuture.runAsync(server::close, task -> new Thread(task).start());
        Eventually.await(BOUND, () -> "the port to close", () -> {
            try {
                new Socket(url.getHost(), url.getPort()).close();
                return false;
            } catch (IOException refused) {
                return true;
            }
        });
        return stopped;
    }

    private void completeCall() {
        call.sendMessage(Requests.get("key"));
        call.halfClose();
    }

    /** Requests the version, and returns the status line and the headers. */
    private static List<String> head(Socket socket, BufferedReader in) throws IOException {
        socket.getOutputStream()
                .write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.UTF_8));
        List<String> lines = new ArrayList<>();
        for (String line = in.readLine(); !line.isEmpty(); line = in.readLine()) {
            lines.add(line);
        }
        while (in.read() != '}') {
            // Skips the body, a flat JSON object.
        }
        return lines;
    }
}
