package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.recipes.Claim;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.recipes.WorkQueue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.curator.retry.RetryOneTime;

/**
 * Compares transfers between 100 accounts, a counter and a queue with etcd's Go recipes and with Curator's. Each system has one
 * server process with fsync, and its workers share one remote client. A queue operation adds a job, takes one and completes it.
 */
public final class CoordinationBenchmark {
    private static final int ACCOUNTS = 100;
    private static final int ROUNDS = 3;
    private static final int SECONDS = 3;
    private static final int WARM_UP_SECONDS = 10;
    private static final String JOB = "x".repeat(100);

    private record Result(double perSecond, long failed) {}

    private interface Workload {
        Result run(int workers, int seconds) throws Exception;
    }

    private CoordinationBenchmark() {}

    /** Takes the paths of MetaStore's launcher and of etcd. */
    public static void main(String[] args) throws Exception {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
        Path data = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "data");
        String driver = data.resolve("recipes").toString();
        output("go", "build", "-C", "go", "-o", driver, ".");
        String etcd = startMember(args[1], data.resolve("etcd"));
        try (RemoteClient client = MetaStore.connect(startMember(args[0], data.resolve("metastore")));
                WorkQueue queue = WorkQueue.on(client, "queue/");
                CuratorFramework curator = startZooKeeper(data.resolve("zookeeper"))) {
            Counter counter = Counter.on(client, "counter");
            var theirCounter =
                    new DistributedAtomicLong(curator, "/counter", new BoundedExponentialBackoffRetry(1, 20, 29));
            var theirQueue = new SimpleDistributedQueue(curator, "/queue");
            Map<String, Workload> workloads = new LinkedHashMap<>();
            workloads.put("transfer MetaStore", inJava(() -> transfer(client)));
            workloads.put("transfer etcd", inGo(driver, etcd, "transfer"));
            workloads.put("counter MetaStore", inJava(() -> counter.increment() > 0));
            workloads.put("counter etcd", inGo(driver, etcd, "counter"));
            workloads.put(
                    "counter ZooKeeper", inJava(() -> theirCounter.increment().succeeded()));
            workloads.put("queue MetaStore", inJava(() -> {
                queue.add(JOB);
                try (Claim claim = queue.take()) {
                    return claim.complete();
                }
            }));
            workloads.put("queue etcd", inGo(driver, etcd, "queue"));
            workloads.put(
                    "queue ZooKeeper",
                    inJava(() ->
                            theirQueue.offer(JOB.getBytes(StandardCharsets.UTF_8)) && theirQueue.take().length > 0));
            compare(workloads);
        }
        System.exit(0);
    }

    private static void compare(Map<String, Workload> workloads) throws Exception {
        for (var workload : workloads.entrySet()) {
            workload.getValue().run(32, workload.getKey().endsWith("etcd") ? 1 : WARM_UP_SECONDS);
        }
        for (int workers : List.of(1, 32)) {
            Map<String, List<Result>> results = new LinkedHashMap<>();
            for (int round = 0; round < ROUNDS; round++) {
                for (var workload : workloads.entrySet()) {
                    results.computeIfAbsent(workload.getKey(), name -> new ArrayList<>())
                            .add(workload.getValue().run(workers, SECONDS));
                }
            }
            results.forEach((name, rounds) -> {
                double[] rates =
                        rounds.stream().mapToDouble(Result::perSecond).sorted().toArray();
                System.out.printf(
                        Locale.ROOT,
                        "%-20s %2d workers: %,7.0f per second (%,.0f..%,.0f), %d failed%n",
                        name,
                        workers,
                        rates[ROUNDS / 2],
                        rates[0],
                        rates[ROUNDS - 1],
                        rounds.stream().mapToLong(Result::failed).sum());
            });
        }
    }

    private static boolean transfer(MetaStoreClient client) {
        int first = ThreadLocalRandom.current().nextInt(ACCOUNTS);
        String from = "accounts/" + first;
        String to = "accounts/" + (first + ThreadLocalRandom.current().nextInt(1, ACCOUNTS)) % ACCOUNTS;
        return client.transact(tx -> {
            tx.put(from, tx.getLong(from) - 1);
            tx.put(to, tx.getLong(to) + 1);
            return true;
        });
    }

    private static Workload inJava(Callable<Boolean> operation) {
        return (workers, seconds) -> {
            LongAdder done = new LongAdder();
            LongAdder failed = new LongAdder();
            long start = System.nanoTime();
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < workers; i++) {
                threads.add(new Thread(() -> {
                    while (System.nanoTime() - start < seconds * 1_000_000_000L) {
                        try {
                            (operation.call() ? done : failed).increment();
                        } catch (Exception failure) {
                            failed.increment();
                        }
                    }
                }));
            }
            threads.forEach(Thread::start);
            for (Thread thread : threads) {
                thread.join();
            }
            return new Result(done.sum() * 1e9 / (System.nanoTime() - start), failed.sum());
        };
    }

    private static Workload inGo(String driver, String endpoint, String name) {
        return (workers, seconds) -> {
            String[] figures = output(
                            driver, "-endpoint=" + endpoint, "-workers=" + workers, "-duration=" + seconds + "s", name)
                    .strip()
                    .split(" ");
            return new Result(Double.parseDouble(figures[0]), Long.parseLong(figures[1]));
        };
    }

    private static String startMember(String program, Path data) throws IOException {
        String url = "http://127.0.0.1:" + freePort();
        start(
                program,
                "--data-dir=" + data,
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=http://127.0.0.1:" + freePort());
        return url;
    }

    private static CuratorFramework startZooKeeper(Path data) throws IOException, InterruptedException {
        int port = freePort();
        Path config = Files.writeString(
                data.resolveSibling("zoo.cfg"),
                "dataDir=%s%nclientPortAddress=127.0.0.1%nclientPort=%d%nadmin.enableServer=false%n"
                        .formatted(data, port));
        start(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                "org.apache.zookeeper.server.ZooKeeperServerMain",
                config.toString());
        CuratorFramework curator = CuratorFrameworkFactory.newClient("127.0.0.1:" + port, new RetryOneTime(100));
        curator.start();
        curator.blockUntilConnected();
        return curator;
    }

    private static void start(String... command) throws IOException {
        new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private static String output(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(command[0] + " has failed");
        }
        return output;
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
