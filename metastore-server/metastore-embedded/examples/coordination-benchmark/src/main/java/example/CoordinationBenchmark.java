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
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.curator.retry.RetryOneTime;

/**
 * Compares transfers between 100 accounts, a counter and a queue with etcd's Go recipes and with Curator's. Each system has one
 * server process with fsync, and its workers share one remote client unless a scenario has several. A queue operation adds a job, takes one and
 * completes it.
 */
public final class CoordinationBenchmark {
    private static final int ACCOUNTS = 100;
    private static final int ROUNDS = 3;
    private static final int SECONDS = 3;
    private static final int WARM_UP_SECONDS = 10;
    private static final int MANY = 32;

    /** Curator lists the whole backlog, which exceeds the default. */
    private static final String ZOOKEEPER_RESPONSE_BYTES = "16000000";

    /** Each client has its own connection and recipe, as a process has. */
    private record QueueScenario(String name, int workers, int clients, int jobBytes, int backlog) {}

    private static final List<QueueScenario> QUEUES = List.of(
            new QueueScenario("one", 1, 1, 100, 0),
            new QueueScenario("shared", MANY, 1, 100, 0),
            new QueueScenario("8-clients", MANY, 8, 100, 0),
            new QueueScenario("100-KB", MANY, 1, 100_000, 0),
            new QueueScenario("backlog", MANY, 1, 100, 100_000));

    private record Servers(String metastore, String etcd, String zooKeeper, String driver) {}

    private interface Operation {
        boolean run(int worker) throws Exception;
    }

    private record Result(double perSecond, long failed, long longestNanos) {}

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
        System.setProperty("jute.maxbuffer", ZOOKEEPER_RESPONSE_BYTES);
        Servers servers = new Servers(
                startMember(args[0], data.resolve("metastore")),
                startMember(args[1], data.resolve("etcd")),
                startZooKeeper(data.resolve("zookeeper")),
                driver);
        try (RemoteClient client = MetaStore.connect(servers.metastore());
                CuratorFramework curator = connectCurator(servers)) {
            Counter counter = Counter.on(client, "counter");
            var theirCounter =
                    new DistributedAtomicLong(curator, "/counter", new BoundedExponentialBackoffRetry(1, 20, 29));
            Map<String, Workload> workloads = new LinkedHashMap<>();
            workloads.put("transfer MetaStore", inJava(worker -> transfer(client)));
            workloads.put("transfer etcd", inGo(servers, "transfer"));
            workloads.put("counter MetaStore", inJava(worker -> counter.increment() > 0));
            workloads.put("counter etcd", inGo(servers, "counter"));
            workloads.put(
                    "counter ZooKeeper",
                    inJava(worker -> theirCounter.increment().succeeded()));
            warmUp(workloads);
            compare(workloads, 1);
            compare(workloads, MANY);
        }
        for (QueueScenario scenario : QUEUES) {
            compareQueues(servers, scenario);
        }
        System.exit(0);
    }

    private static void compareQueues(Servers servers, QueueScenario scenario) throws Exception {
        byte[] job = new byte[scenario.jobBytes()];
        List<AutoCloseable> opened = new ArrayList<>();
        List<WorkQueue> ours = new ArrayList<>();
        List<SimpleDistributedQueue> curators = new ArrayList<>();
        for (int i = 0; i < scenario.clients(); i++) {
            RemoteClient client = MetaStore.connect(servers.metastore());
            CuratorFramework curator = connectCurator(servers);
            ours.add(WorkQueue.on(client, scenario.name() + "/"));
            curators.add(new SimpleDistributedQueue(curator, "/" + scenario.name()));
            opened.addAll(List.of(ours.get(i), client, curator));
        }
        fill(scenario.backlog(), worker -> ours.getFirst().add(job) != null);
        fill(scenario.backlog(), worker -> curators.getFirst().offer(job));
        String[] flags = {"-queue=" + scenario.name(), "-clients=" + scenario.clients(), "-bytes=" + scenario.jobBytes()
        };
        output(
                servers.driver(),
                "-endpoint=" + servers.etcd(),
                flags[0],
                "-workers=" + MANY,
                "-count=" + scenario.backlog(),
                "fill");

        Map<String, Workload> workloads = new LinkedHashMap<>();
        workloads.put("queue " + scenario.name() + " MetaStore", inJava(worker -> {
            WorkQueue queue = ours.get(worker % ours.size());
            queue.add(job);
            try (Claim claim = queue.take()) {
                return claim.complete();
            }
        }));
        workloads.put("queue " + scenario.name() + " etcd", inGo(servers, "queue", flags));
        workloads.put("queue " + scenario.name() + " ZooKeeper", inJava(worker -> {
            SimpleDistributedQueue queue = curators.get(worker % curators.size());
            return queue.offer(job) && queue.take().length > 0;
        }));
        if (scenario.equals(QUEUES.getFirst())) {
            warmUp(workloads);
        }
        compare(workloads, scenario.workers());
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    private static void fill(int jobs, Operation add) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(MANY);
        for (Future<Boolean> added :
                threads.invokeAll(Collections.<Callable<Boolean>>nCopies(jobs, () -> add.run(0)))) {
            added.get();
        }
        threads.shutdown();
    }

    private static void warmUp(Map<String, Workload> workloads) throws Exception {
        for (var workload : workloads.entrySet()) {
            workload.getValue().run(MANY, workload.getKey().endsWith("etcd") ? 1 : WARM_UP_SECONDS);
        }
    }

    private static void compare(Map<String, Workload> workloads, int workers) throws Exception {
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
                    "%-26s %2d workers: %,7.0f per second (%,.0f..%,.0f), longest wait %,.0f ms, %d failed%n",
                    name,
                    workers,
                    rates[ROUNDS / 2],
                    rates[0],
                    rates[ROUNDS - 1],
                    rounds.stream().mapToLong(Result::longestNanos).max().orElseThrow() / 1e6,
                    rounds.stream().mapToLong(Result::failed).sum());
        });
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

    private static Workload inJava(Operation operation) {
        return (workers, seconds) -> {
            LongAdder done = new LongAdder();
            LongAdder failed = new LongAdder();
            LongAccumulator longest = new LongAccumulator(Math::max, 0);
            long start = System.nanoTime();
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < workers; i++) {
                int worker = i;
                threads.add(new Thread(() -> {
                    while (System.nanoTime() - start < seconds * 1_000_000_000L) {
                        long called = System.nanoTime();
                        try {
                            (operation.run(worker) ? done : failed).increment();
                        } catch (Exception failure) {
                            failed.increment();
                        }
                        longest.accumulate(System.nanoTime() - called);
                    }
                }));
            }
            threads.forEach(Thread::start);
            for (Thread thread : threads) {
                thread.join();
            }
            return new Result(done.sum() * 1e9 / (System.nanoTime() - start), failed.sum(), longest.get());
        };
    }

    private static Workload inGo(Servers servers, String name, String... flags) {
        return (workers, seconds) -> {
            List<String> command = new ArrayList<>(List.of(
                    servers.driver(),
                    "-endpoint=" + servers.etcd(),
                    "-workers=" + workers,
                    "-duration=" + seconds + "s"));
            command.addAll(List.of(flags));
            command.add(name);
            String[] figures = output(command.toArray(String[]::new)).strip().split(" ");
            return new Result(Double.parseDouble(figures[0]), Long.parseLong(figures[1]), Long.parseLong(figures[2]));
        };
    }

    private static String startMember(String program, Path data) throws IOException {
        String url = "http://127.0.0.1:" + freePort();
        start(
                program,
                "--data-dir=" + data,
                "--quota-backend-bytes=" + (32L << 30),
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=http://127.0.0.1:" + freePort());
        return url;
    }

    private static String startZooKeeper(Path data) throws IOException {
        int port = freePort();
        Path config = Files.writeString(
                data.resolveSibling("zoo.cfg"),
                "dataDir=%s%nclientPortAddress=127.0.0.1%nclientPort=%d%nadmin.enableServer=false%n"
                        .formatted(data, port));
        start(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djute.maxbuffer=" + ZOOKEEPER_RESPONSE_BYTES,
                "-cp",
                System.getProperty("java.class.path"),
                "org.apache.zookeeper.server.ZooKeeperServerMain",
                config.toString());
        return "127.0.0.1:" + port;
    }

    private static CuratorFramework connectCurator(Servers servers) throws InterruptedException {
        CuratorFramework curator = CuratorFrameworkFactory.newClient(servers.zooKeeper(), new RetryOneTime(100));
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
