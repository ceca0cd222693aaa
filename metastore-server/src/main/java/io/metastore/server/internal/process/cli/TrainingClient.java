package io.metastore.server.internal.process.cli;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.server.internal.process.cli.TrainingLoad.Mix;
import io.metastore.server.internal.process.logging.LogSetup;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The client process of a training run. In the members' JVM, its use of shared gRPC code would skew the profiles, and its
 * classes would enlarge the cache.
 */
final class TrainingClient {
    /** The subcommand name. */
    static final String NAME = "train-client";

    private static final int ROUNDS_PER_PASS = 500;
    private static final int HTTP_MILLIS = 10_000;

    private final TrainingCertificates certificates;

    private TrainingClient(TrainingCertificates certificates) {
        this.certificates = certificates;
    }

    /**
     * Writes certificates to the given directory and prints a line. Then, for each input line with a mix, a number of
     * rounds and client URLs, runs that load on every URL and prints how many rounds succeeded.
     */
    public static void main(String[] arguments) throws Exception {
        LogSetup.untilConfigured();
        TrainingClient client = new TrainingClient(new TrainingCertificates(Path.of(arguments[0])));
        client.certificates.write();
        System.out.println(0);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            List<String> words = List.of(line.split(" ", -1));
            System.out.println(client.load(
                    words.subList(2, words.size()), Mix.valueOf(words.get(0)), Integer.parseInt(words.get(1))));
        }
    }

    /**
     * Runs the subcommand: prints how many rounds of requests succeeded, and returns the exit code.
     *
     * @param arguments a plaintext member's {@code host:port} and the duration in seconds
     */
    static int run(List<String> arguments, PrintStream out, PrintStream err) {
        TrainingClient client = new TrainingClient(new TrainingCertificates(Path.of("")));
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(arguments.get(1)));
        long succeeded = 0;
        try {
            while (System.nanoTime() - end < 0) {
                succeeded += client.load(URI.create("http://" + arguments.get(0)), Mix.ALL, ROUNDS_PER_PASS);
            }
            out.println(succeeded);
            return 0;
        } catch (IOException | ExecutionException failure) {
            err.println("training client failed: " + failure.getMessage());
            return 1;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private long load(List<String> urls, Mix mix, int rounds) throws ExecutionException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(urls.size());
        try {
            List<Future<Long>> loads = urls.stream()
                    .map(url -> threads.submit(() -> load(URI.create(url), mix, rounds)))
                    .toList();
            long succeeded = 0;
            for (Future<Long> load : loads) {
                succeeded += load.get();
            }
            return succeeded;
        } finally {
            threads.shutdownNow();
        }
    }

    private long load(URI url, Mix mix, int rounds) throws IOException, ExecutionException, InterruptedException {
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(
                        new InetSocketAddress(url.getHost(), url.getPort()))
                .directExecutor();
        if (url.getScheme().equals("https")) {
            builder.sslContext(GrpcSslContexts.forClient()
                    .keyStoreType("JKS")
                    .trustManager(certificates.ca().toFile())
                    .keyManager(
                            certificates.certificate().toFile(),
                            certificates.key().toFile())
                    .build());
        } else {
            builder.usePlaintext();
            requestOverHttp(url.toString());
        }
        ManagedChannel channel = builder.build();
        try {
            return new TrainingLoad(channel, rounds).run(mix);
        } finally {
            channel.shutdownNow();
        }
    }

    /** Exercises the metrics endpoint and the JSON gateway. */
    private static void requestOverHttp(String endpoint) {
        try {
            read(connect(endpoint + "/metrics"));
            read(connect(endpoint + "/readyz"));
            URLConnection range = connect(endpoint + "/v3/kv/range");
            range.setDoOutput(true);
            try (OutputStream body = range.getOutputStream()) {
                body.write("{\"key\":\"dHJhaW4vMQ==\"}".getBytes(StandardCharsets.US_ASCII));
            }
            read(range);
        } catch (IOException ignored) {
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
        try (InputStream response = connection.getInputStream()) {
            var _ = response.readAllBytes();
        }
    }
}
