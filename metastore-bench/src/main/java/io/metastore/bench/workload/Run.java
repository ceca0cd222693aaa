package io.metastore.bench.workload;

import io.metastore.bench.client.Client;
import io.metastore.bench.client.StubClient;
import io.metastore.bench.server.Cluster;
import io.metastore.bench.server.Usage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/** The result of one run of a plan. The run writes only below a new prefix, which it deletes afterwards. */
record Run(Map<String, Double> figures, Optional<String> failure) {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);
    private static final double MIB = 1 << 20;

    /** With {@code compacts}, it finally compacts the cluster's whole history. */
    static Run of(Plan plan, Cluster cluster, boolean compacts) throws InterruptedException {
        String prefix = plan.data().parent()
                + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong()) + "/";
        try (StubClient admin = new StubClient(cluster.connection(), 0)) {
            if (admin.range(prefix, 1) > 0) {
                throw new IllegalStateException("the new prefix " + prefix + " already has keys");
            }
            try (var _ = new CleanUp(admin, prefix, compacts)) {
                return connectAndMeasure(plan, cluster, prefix);
            }
        }
    }

    private record CleanUp(StubClient admin, String prefix, boolean compacts) implements AutoCloseable {
        @Override
        public void close() {
            // An interrupted thread could make no call. The run throws its InterruptedException anyway.
            boolean interrupted = Thread.interrupted();
            try {
                long revision = admin.deletePrefix(prefix);
                if (compacts) {
                    admin.compact(revision);
                }
            } catch (RuntimeException e) {
                throw new IllegalStateException("cannot clean up the prefix " + prefix, e);
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    private static Run connectAndMeasure(Plan plan, Cluster cluster, String prefix) throws InterruptedException {
        List<Client> clients = new ArrayList<>();
        try {
            for (int member = 0; member < cluster.connection().members().size(); member++) {
                clients.add(plan.client().connect(cluster.connection(), member));
                // Connects, and fails early without the permission to write.
                var _ = clients.getLast().put(prefix + "connected", "");
            }
            return measure(plan, cluster, new Scripts(plan, prefix).prepare(clients.getFirst()), clients);
        } finally {
            clients.forEach(Client::close);
        }
    }

    private static Run measure(Plan plan, Cluster cluster, Script script, List<Client> clients)
            throws InterruptedException {
        Tally tally = new Tally();
        List<Usage> samples = new ArrayList<>(List.of(cluster.usage()));
        long start = System.nanoTime();
        try (Workers workers = new Workers(plan.pace(), script, clients, tally)) {
            while (!workers.await(SAMPLE_INTERVAL)) {
                samples.add(cluster.usage());
            }
        }
        script.finish(tally);
        Map<String, Double> figures = tally.figures((System.nanoTime() - start) / 1e9);
        samples.add(cluster.usage());
        addUsage(samples, tally.successes(), figures);
        return new Run(figures, tally.failure());
    }

    private static void addUsage(List<Usage> samples, long operations, Map<String, Double> figures) {
        Usage used = samples.getLast().since(samples.getFirst());
        figures.put("cpu-us-per-op", used.cpuSeconds() * 1e6 / operations);
        figures.put("log-fsyncs-per-op", used.logFsyncs() / operations);
        figures.put("log-bytes-per-op", used.logBytes() / operations);
        figures.put("disk-bytes-per-op", used.writtenBytes() / operations);
        figures.put("cores", used.cores());
        // The last interval is too short for the resolution of CPU times.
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
