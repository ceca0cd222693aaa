package io.metastore.bench.server;

import io.metastore.bench.client.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The members under load: a user's running cluster, or new processes that closing kills and deletes. */
public final class Cluster implements AutoCloseable {
    private static final Duration START_LIMIT = Duration.ofMinutes(3);
    private static final long QUOTA_BYTES = 8L << 30;

    private final String name;
    private final Connection connection;
    private final @Nullable Scratch scratch;
    private final List<Process> processes = new ArrayList<>();
    private final UsageReader usage;

    private Cluster(String name, Connection connection, @Nullable Scratch scratch) {
        this.name = name;
        this.connection = connection;
        this.scratch = scratch;
        usage = new UsageReader(connection);
    }

    public static Cluster running(Connection connection) {
        return new Cluster("server", connection, null);
    }

    /** Starts members on loopback without TLS, and returns once all serve. */
    public static Cluster start(Program program, int size, Path workDir) throws IOException, InterruptedException {
        List<URI> urls = freeUrls(2 * size);
        Scratch scratch = Scratch.in(workDir);
        Cluster cluster = new Cluster(program.name(), Connection.plaintext(urls.subList(0, size)), scratch);
        try {
            cluster.launch(program, scratch.path(), urls.subList(size, urls.size()));
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private static List<URI> freeUrls(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < count) {
                sockets.add(new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1")));
            }
            return sockets.stream()
                    .map(socket -> URI.create("http://127.0.0.1:" + socket.getLocalPort()))
                    .toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    private void launch(Program program, Path directory, List<URI> peers) throws IOException, InterruptedException {
        String initialCluster = IntStream.range(0, peers.size())
                .mapToObj(i -> "m" + i + "=" + peers.get(i))
                .collect(Collectors.joining(","));
        for (int i = 0; i < peers.size(); i++) {
            List<String> command = new ArrayList<>(List.of(
                    program.executable().toString(),
                    "--name=m" + i,
                    "--data-dir=" + directory.resolve("m" + i),
                    "--listen-client-urls=" + connection.members().get(i),
                    "--advertise-client-urls=" + connection.members().get(i),
                    "--listen-peer-urls=" + peers.get(i),
                    "--initial-advertise-peer-urls=" + peers.get(i),
                    "--initial-cluster=" + initialCluster,
                    "--quota-backend-bytes=" + QUOTA_BYTES));
            command.addAll(program.arguments());
            ProcessBuilder builder = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve(i + ".log").toFile());
            // A member without a start-up cache would train one after five minutes, in the middle of a measurement.
            builder.environment().put("METASTORE_AUTO_TRAIN", "0");
            processes.add(builder.start());
        }
        long deadline = System.nanoTime() + START_LIMIT.toNanos();
        for (int i = 0; i < peers.size(); i++) {
            Path log = directory.resolve(i + ".log");
            while (ask(i, "/readyz").isEmpty()) {
                if (!processes.get(i).isAlive() || System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException(name + " did not start:\n" + Files.readString(log));
                }
                Thread.sleep(20);
            }
        }
    }

    /** Returns the body of a successful response. */
    private Optional<String> ask(int member, String path) throws InterruptedException {
        try {
            return Optional.of(usage.get(connection.members().get(member).resolve(path)))
                    .filter(response -> response.statusCode() == 200)
                    .map(HttpResponse::body);
        } catch (IOException notServed) {
            return Optional.empty();
        }
    }

    /** Returns the first member's response to {@code /version}. */
    public String version() throws InterruptedException {
        return ask(0, "/version").orElse("unknown").strip();
    }

    public String name() {
        return name;
    }

    public Connection connection() {
        return connection;
    }

    /** Whether this tool has started the members, so that nobody else needs their history. */
    public boolean isOurs() {
        return scratch != null;
    }

    public Usage usage() throws InterruptedException {
        return usage.read(processes.stream().map(Process::pid).toList(), scratch == null ? null : scratch.path());
    }

    @Override
    public void close() throws IOException {
        usage.close();
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        if (scratch != null) {
            scratch.close();
        }
    }
}
