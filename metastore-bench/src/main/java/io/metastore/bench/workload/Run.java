package io.metastore.bench.workload;

import com.google.common.base.Throwables;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.metastore.bench.client.Client;
import io.metastore.bench.client.StubClient;
import io.metastore.bench.server.Cluster;
import io.metastore.bench.server.Usage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** One run of a plan. It writes only below a new prefix, which it deletes afterwards. */
final class Run {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);
    private static final double MIB = 1 << 20;

    private final Plan plan;
    private final Cluster cluster;
    private final Consumer<String> onFailure;
    private final String prefix;

    Run(Plan plan, Cluster cluster, Consumer<String> onFailure) {
        this.plan = plan;
        this.cluster = cluster;
        this.onFailure = onFailure;
        prefix = plan.data().parent()
                + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong()) + "/";
    }

    /** Returns the figures. With {@code compacts}, it finally compacts the cluster's whole history. */
    Map<String, Double> execute(boolean compacts) throws InterruptedException {
        try (StubClient admin = new StubClient(cluster.connection(), 0)) {
            if (!admin.range(prefix, 1).isEmpty()) {
                throw new IllegalStateException("the new prefix " + prefix + " already has keys");
            }
        } catch (StatusRuntimeException e) {
            throw cannotUse(0, e);
        }
        try {
            return connectAndMeasure();
        } finally {
            // Ctrl-C interrupts this thread, which would cancel the deletion. Joining ignores that.
            CompletableFuture.runAsync(() -> cleanUp(compacts), Thread::startVirtualThread)
                    .join();
        }
    }

    /** Describes the failure of a first call in one line, with its remedy. */
    private IllegalStateException cannotUse(int member, RuntimeException failure) {
        String remedy = switch (Status.fromThrowable(failure).getCode()) {
            case PERMISSION_DENIED ->
                "; the user must read and write " + plan.data().parent() + ", or pass another --key-prefix";
            case INVALID_ARGUMENT, UNAUTHENTICATED -> "; check --user and its password";
            case UNAVAILABLE, DEADLINE_EXCEEDED -> "; check --endpoint, --cacert, --cert and --key";
            default -> "";
        };
        return new IllegalStateException(
                "cannot use " + cluster.connection().members().get(member) + ": "
                        + Throwables.getRootCause(failure).getMessage() + remedy);
    }

    /** Tries each member, because the load may have outlived one. */
    private void cleanUp(boolean compacts) {
        String step = "delete the prefix " + prefix;
        String failure = "";
        for (int member = 0; member < cluster.connection().members().size(); member++) {
            try (StubClient admin = new StubClient(cluster.connection(), member)) {
                long revision = admin.deletePrefix(prefix);
                step = "compact";
                if (compacts) {
                    admin.compact(revision);
                }
                return;
            } catch (StatusRuntimeException e) {
                failure = "cannot " + step + ": " + e.getMessage();
            }
        }
        onFailure.accept(failure);
    }

    private Map<String, Double> connectAndMeasure() throws InterruptedException {
        List<Client> clients = new ArrayList<>();
        try {
            for (int member = 0; member < cluster.connection().members().size(); member++) {
                try {
                    clients.add(plan.client().connect(cluster.connection(), member));
                    // Connects, and fails early without the permission to write.
                    var _ = clients.getLast().put(prefix + "connected", "");
                } catch (RuntimeException e) {
                    throw cannotUse(member, e);
                }
            }
            return measure(new Scripts(plan, prefix).prepare(clients.getFirst()), clients);
        } finally {
            clients.forEach(Client::close);
        }
    }

    private Map<String, Double> measure(Script script, List<Client> clients) throws InterruptedException {
        List<Usage> samples = new ArrayList<>(List.of(cluster.usage()));
        Tally tally = new Tally();
        try (Workers workers = new Workers(plan.pace(), script, clients, tally)) {
            while (!workers.await(SAMPLE_INTERVAL)) {
                samples.add(cluster.usage());
            }
        }
        script.finish(tally);
        samples.add(cluster.usage());
        tally.failure().ifPresent(onFailure);
        Map<String, Double> figures = tally.figures();
        addUsage(samples, tally.successes(), figures);
        return figures;
    }

    private static void addUsage(List<Usage> samples, long operations, Map<String, Double> figures) {
        Usage used = samples.getLast().since(samples.getFirst());
        figures.put("cpu-us-per-op", used.cpuSeconds() * 1e6 / operations);
        figures.put("log-fsyncs-per-op", used.logFsyncs() / operations);
        figures.put("log-bytes-per-op", used.logBytes() / operations);
        figures.put("peer-bytes-per-op", used.peerBytes() / operations);
        figures.put("disk-bytes-per-op", used.writtenBytes() / operations);
        figures.put("cores", used.cores());
        // The last interval may be too short for the resolution of CPU times.
        double peakCores = used.cores();
        for (int i = 1; i < samples.size() - 1; i++) {
            peakCores =
                    Math.max(peakCores, samples.get(i).since(samples.get(i - 1)).cores());
        }
        figures.put("peak-cores", peakCores);
        figures.put(
                "peak-rss-mib",
                samples.stream().mapToDouble(Usage::residentMib).max().orElseThrow());
        figures.put("rss-growth-mib-per-min", used.residentMib() * 60 / used.seconds());
        figures.put("gc-pause-percent", 100 * used.gcPauseSeconds() / used.seconds());
        figures.put("write-mib-per-s", used.writtenBytes() / MIB / used.seconds());
        figures.put("read-mib-per-s", used.readBytes() / MIB / used.seconds());
        figures.put("iops", used.diskRequests() / used.seconds());
        figures.put("log-fsyncs-per-s", used.logFsyncs() / used.seconds());
        double total =
                used.threadSeconds().values().stream().mapToDouble(s -> s).sum();
        used.threadSeconds().forEach((name, seconds) -> {
            if (seconds >= total / 100) {
                figures.put(Comparison.THREAD + name, 100 * seconds / total);
            }
        });
    }
}
