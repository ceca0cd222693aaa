package io.metastore.server.internal.process.cli;

import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.net.transport.ReservedPort;
import io.metastore.server.internal.process.cli.TrainingLoad.Mix;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * {@code metastore train}: the AOT/CDS training run. Most of its load goes to three members with mutual TLS, which it also
 * restarts; the rest goes to a single plaintext member. The JVM records the loaded classes and the compiled methods in the
 * start-up cache, which the launcher uses for later starts.
 */
final class TrainingRun {
    /** The subcommand name. */
    static final String NAME = "train";

    private static final int ROUNDS_PER_PASS = 500;
    private static final int FEW_ROUNDS = 20;

    /** After these passes, code that runs once in a round has reached the optimizing compiler. */
    private static final int MIN_PASSES = 6;

    private static final int MAX_PASSES = 12;

    /** Shortens the run where only the classes are needed. */
    private static final int MAX_ROUNDS = Integer.getInteger("metastore.training.rounds", Integer.MAX_VALUE);

    private final Path directory;
    private final Process client;
    private final List<ReservedPort> ports = new ArrayList<>();

    private TrainingRun(Path directory, Process client) {
        this.directory = directory;
        this.client = client;
    }

    /** Returns the exit code. */
    static int run(PrintStream out, PrintStream err) {
        try {
            Path directory = Files.createTempDirectory("metastore-train");
            Process client = TrainingJvm.of(TrainingClient.class.getName(), directory.toString())
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            TrainingRun run = new TrainingRun(directory, client);
            try {
                run.train();
            } finally {
                client.destroyForcibly().waitFor();
                FileTrees.delete(directory);
                run.ports.forEach(ReservedPort::close);
            }
            out.println("training complete");
            return 0;
        } catch (IOException | ExecutionException | RuntimeException failure) {
            err.println("training failed: " + failure.getMessage());
            return 1;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return 1;
        }
    }

    private void train() throws IOException, ExecutionException, InterruptedException {
        var _ = clientResponse(); // the certificates exist
        List<Callable<MetaStoreServer>> cluster = cluster();
        withMembers(cluster, urls -> {
            repeatUntilCompiled(urls);
            load(Mix.ALL, FEW_ROUNDS, urls);
        });
        withMembers(cluster, urls -> load(Mix.ALL, FEW_ROUNDS, urls));
        withMembers(List.of(this::startSingleMember), urls -> load(Mix.ALL_AND_BULK, ROUNDS_PER_PASS, urls));
    }

    /** The cache lists only completed compilations, and HotSpot drops a queued one when its method is no longer called. */
    private void repeatUntilCompiled(String urls) throws IOException, InterruptedException {
        CompilationMXBean compilers = ManagementFactory.getCompilationMXBean();
        for (int pass = 1; pass <= MAX_PASSES; pass++) {
            long start = System.nanoTime();
            long compiled = compilers == null ? 0 : compilers.getTotalCompilationTime();
            load(Mix.COMMON, ROUNDS_PER_PASS, urls);
            long busy = compilers == null ? 0 : compilers.getTotalCompilationTime() - compiled;
            boolean caughtUp = 2 * busy < TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            if (pass * ROUNDS_PER_PASS >= MAX_ROUNDS || (pass >= MIN_PASSES && caughtUp)) {
                return;
            }
        }
    }

    private interface Work {
        void run(String clientUrls) throws IOException, InterruptedException;
    }

    private static void withMembers(List<Callable<MetaStoreServer>> starts, Work work)
            throws IOException, ExecutionException, InterruptedException {
        List<MetaStoreServer> members = new ArrayList<>();
        try {
            start(starts, members);
            work.run(members.stream()
                    .map(member -> member.clientUrls().get(0).toString())
                    .collect(Collectors.joining(" ")));
        } finally {
            members.forEach(MetaStoreServer::close);
        }
    }

    private void load(Mix mix, int rounds, String urls) throws IOException, InterruptedException {
        client.outputWriter(StandardCharsets.US_ASCII)
                .append(mix + " " + Math.min(rounds, MAX_ROUNDS) + " " + urls + "\n")
                .flush();
        if (clientResponse() == 0) {
            throw new IOException("no request succeeded");
        }
    }

    private long clientResponse() throws IOException, InterruptedException {
        String line = client.inputReader(StandardCharsets.US_ASCII).readLine();
        if (line == null) {
            throw new IOException("the client exited with code " + client.waitFor());
        }
        return Long.parseLong(line);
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
                    failed = failure; // the caller must still close the members that started
                }
            }
            if (failed != null) {
                throw failed;
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Uses a configuration file, auto TLS and the audit log, so that their classes are in the cache too. */
    private MetaStoreServer startSingleMember() throws IOException, StartException {
        Path file = Files.writeString(directory.resolve("config.yaml"), "name: single\nmemory-budget: 0\n");
        var _ = ConfiguredBudget.of(List.of("--config-file=" + file));
        String url = reservePeerUrl();
        return member("single", url, "single=" + url)
                .option(Flag.PEER_AUTO_TLS, "true")
                .option(Flag.AUDIT_LOG, directory.resolve("audit.log").toString())
                .build()
                .start();
    }

    private List<Callable<MetaStoreServer>> cluster() {
        Map<String, String> peerUrls = new LinkedHashMap<>();
        for (int i = 0; i < 3; i++) {
            peerUrls.put("m" + i, reservePeerUrl());
        }
        String all = peerUrls.entrySet().stream().map(Map.Entry::toString).collect(Collectors.joining(","));
        TrainingCertificates tls = new TrainingCertificates(directory);
        List<Callable<MetaStoreServer>> members = new ArrayList<>();
        peerUrls.forEach((name, url) -> members.add(() -> member(name, url, all)
                .option(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.CERT_FILE, tls.certificate().toString())
                .option(Flag.KEY_FILE, tls.key().toString())
                .option(Flag.TRUSTED_CA_FILE, tls.ca().toString())
                .option(Flag.CLIENT_CERT_AUTH, "true")
                .option(Flag.PEER_CERT_FILE, tls.certificate().toString())
                .option(Flag.PEER_KEY_FILE, tls.key().toString())
                .option(Flag.PEER_TRUSTED_CA_FILE, tls.ca().toString())
                .option(Flag.PEER_CLIENT_CERT_AUTH, "true")
                .option(Flag.SNAPSHOT_COUNT, "1500")
                .build()
                .start()));
        return members;
    }

    private MetaStoreServer.Builder member(String name, String peerUrl, String cluster) {
        return MetaStoreServer.builder()
                .name(name)
                .dataDir(directory.resolve(name))
                .option(Flag.LISTEN_PEER_URLS, peerUrl)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, peerUrl)
                .option(Flag.INITIAL_CLUSTER, cluster);
    }

    /** Members must know each other's ports before any of them listens. */
    private String reservePeerUrl() {
        ReservedPort port = new ReservedPort();
        ports.add(port);
        return port.url("https").toString();
    }
}
