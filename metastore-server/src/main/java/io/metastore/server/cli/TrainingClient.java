package io.metastore.server.cli;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** The client process that generates load during an AOT/CDS training run. */
final class TrainingClient {
    /** The subcommand name. */
    static final String NAME = "train-client";

    private static final int HTTP_MILLIS = 10_000;

    private TrainingClient() {}

    /**
     * Prints how many rounds of requests succeeded, and returns the exit code.
     *
     * @param arguments the member's {@code host:port} and the duration in seconds
     */
    static int run(List<String> arguments, PrintStream out, PrintStream err) {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget(arguments.get(0)).usePlaintext().build();
        try {
            long succeeded = new TrainingLoad(channel, Long.parseLong(arguments.get(1))).run();
            askByHttp("http://" + arguments.get(0));
            out.println(succeeded);
            return 0;
        } catch (ExecutionException failure) {
            err.println("training client failed: " + failure.getMessage());
            return 1;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return 1;
        } finally {
            channel.shutdownNow();
        }
    }

    /** Exercises the metrics endpoint and the JSON gateway. The gRPC load has already shown that the member works. */
    private static void askByHttp(String endpoint) {
        try {
            read(connect(endpoint + "/metrics"));
            URLConnection range = connect(endpoint + "/v3/kv/range");
            range.setDoOutput(true);
            try (OutputStream body = range.getOutputStream()) {
                body.write("{\"key\":\"dHJhaW4vMQ==\"}".getBytes(StandardCharsets.US_ASCII));
            }
            read(range);
        } catch (IOException passedOver) {
            // Harmless: the first real HTTP request is only slower.
        }
    }

    private static URLConnection connect(String url) throws IOException {
        URLConnection connection = URI.create(url).toURL().openConnection();
        connection.setConnectTimeout(HTTP_MILLIS);
        connection.setReadTimeout(HTTP_MILLIS);
        return connection;
    }

    private static void read(URLConnection connection) throws IOException {
        try (InputStream answer = connection.getInputStream()) {
            var unused = answer.readAllBytes();
        }
    }
}
