package io.metastore.server.cli;

import io.metastore.server.Main;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.tls.PeerClientTls;
import io.metastore.server.tls.TlsConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code metastore train}: the AOT/CDS training run. It puts load on a single member, on that member after a restart and on a
 * three-member cluster, and starts two members with TLS. The JVM records the loaded classes and hot methods in a file next to
 * the program, which the launcher uses for later starts.
 */
final class TrainingRun {
    /** The subcommand name. */
    static final String NAME = "train";

    private static final long SECONDS_ALONE = 6;
    private static final long SECONDS_AGAIN = 1;
    private static final long SECONDS_TOGETHER = 8;

    private final Path directory;

    private TrainingRun(Path directory) {
        this.directory = directory;
    }

    /** Returns the exit code. */
    static int run(PrintStream out, PrintStream err) {
        try {
            long succeeded;
            Path directory = Files.createTempDirectory("metastore-train");
            try {
                // Loads the system's CAs, which no member of the training run uses.
                var unused = PeerClientTls.load(TlsConfig.NONE).context();
                TrainingRun training = new TrainingRun(directory);
                succeeded = training.load(1, SECONDS_ALONE);
                succeeded += training.load(1, SECONDS_AGAIN); // on what it has written
                succeeded += training.load(3, SECONDS_TOGETHER);
                training.startWithTls();
            } finally {
                delete(directory);
            }
            if (succeeded == 0) {
                err.println("training failed: no request succeeded");
                return 1;
            }
            out.println("trained for " + (SECONDS_ALONE + SECONDS_AGAIN + SECONDS_TOGETHER) + " s");
            return 0;
        } catch (IOException | ExecutionException | RuntimeException failure) {
            err.println("training failed: " + failure.getMessage());
            return 1;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    /** Returns how many rounds of requests succeeded. */
    private long load(int size, long seconds) throws IOException, ExecutionException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(size);
        List<MetaStoreServer> members = new ArrayList<>();
        try {
            start(members(size, "http"), members);
            List<Future<Long>> loads = new ArrayList<>();
            for (MetaStoreServer member : members) {
                loads.add(threads.submit(() -> load(member, seconds)));
            }
            long succeeded = 0;
            for (Future<Long> load : loads) {
                succeeded += load.get();
            }
            return succeeded;
        } finally {
            members.forEach(MetaStoreServer::close);
            threads.shutdownNow();
        }
    }

    /** Runs no load, to keep TLS out of the method profiles: most members do not use it. */
    private void startWithTls() throws IOException, ExecutionException, InterruptedException {
        List<MetaStoreServer> members = new ArrayList<>();
        try {
            start(members(2, "https"), members);
        } finally {
            members.forEach(MetaStoreServer::close);
        }
    }

    /** Starts the members concurrently, because each waits for a quorum. */
    private static void start(List<Callable<MetaStoreServer>> starts, List<MetaStoreServer> started)
            throws ExecutionException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(starts.size());
        try {
            ExecutionException failed = null;
            for (Future<MetaStoreServer> member : threads.invokeAll(starts)) {
                try {
                    started.add(member.get());
                } catch (ExecutionException failure) {
                    failed = failure; // the others are to be closed all the same
                }
            }
            if (failed != null) {
                throw failed;
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Runs the client in its own process. Client use of shared gRPC code would skew the profiles and slow the server. */
    private static long load(MetaStoreServer member, long seconds) throws IOException, InterruptedException {
        ProcessBuilder process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Xmx64m",
                        // JVM log lines would precede the result on standard output.
                        "-Xlog:disable",
                        "-Xlog:all=warning:stderr",
                        "-Dcom.google.protobuf.use_unsafe_pre22_gencode=true",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        TrainingClient.NAME,
                        member.clientEndpoints().get(0),
                        Long.toString(seconds))
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        if (Runtime.version().feature() >= 24) { // as in the launcher: else the JVM warns of what libraries do
            process.command()
                    .addAll(1, List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        }
        Process client = process.start();
        try (BufferedReader output = client.inputReader(StandardCharsets.US_ASCII)) {
            String succeeded = output.readLine();
            if (succeeded == null) {
                throw new IOException("the client exited with code " + client.waitFor());
            }
            return Long.parseLong(succeeded);
        } finally {
            client.destroyForcibly().waitFor();
        }
    }

    /** @param scheme the scheme of the peer URLs */
    private List<Callable<MetaStoreServer>> members(int size, String scheme) throws IOException {
        Map<String, String> peerUrls = new LinkedHashMap<>();
        for (String url : freeUrls(size, scheme)) {
            peerUrls.put(size + "-" + (peerUrls.size() + 1), url);
        }
        String all = peerUrls.entrySet().stream().map(Map.Entry::toString).collect(Collectors.joining(","));
        // Train with and without an audit log: the JIT treats a branch that it has not seen as rare.
        String auditLog = size == 1 ? directory.resolve("audit.log").toString() : "";
        List<Callable<MetaStoreServer>> members = new ArrayList<>();
        peerUrls.forEach((name, url) -> members.add(() -> MetaStoreServer.builder()
                .name(name)
                .dataDir(directory.resolve(name))
                .option(Flag.LISTEN_PEER_URLS, url)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, url)
                .option(Flag.INITIAL_CLUSTER, all)
                .option(Flag.PEER_AUTO_TLS, Boolean.toString(scheme.equals("https")))
                .option(Flag.AUDIT_LOG, auditLog)
                .build()
                .start()));
        return members;
    }

    /** Members must know each other's ports before any of them listens. */
    private static List<String> freeUrls(int count, String scheme) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return sockets.stream()
                    .map(socket -> scheme + "://127.0.0.1:" + socket.getLocalPort())
                    .toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
