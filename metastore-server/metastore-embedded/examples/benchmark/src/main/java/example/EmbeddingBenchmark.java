package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.metastore.embedded.MetaStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Measures the time to a member's first put, and the latency of an in-process get against jetcd over loopback. */
public final class EmbeddingBenchmark {
    private static final int SAMPLES = 5;
    private static final Duration WARM_UP = Duration.ofSeconds(15);
    private static final Duration WINDOW = Duration.ofSeconds(1);
    private static final int VALUE_BYTES = 256;

    private EmbeddingBenchmark() {}

    public static void main(String[] args) throws Exception {
        System.out.printf(
                "Java %s, %d cores; median (min..max) of %d samples%n",
                Runtime.version(), Runtime.getRuntime().availableProcessors(), SAMPLES);
        for (StartupProbe.Kind kind : StartupProbe.Kind.values()) {
            measureStartup(kind);
        }
        measureGets();
    }

    /** The first put is timed from the launch of a JVM with default options. */
    private static void measureStartup(StartupProbe.Kind kind) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        double[] first = new double[SAMPLES];
        double[] further = new double[SAMPLES];
        for (int i = 0; i < SAMPLES; i++) {
            Path dataDir = Files.createTempDirectory("embedding-benchmark");
            long start = System.nanoTime();
            Process probe = new ProcessBuilder(
                            java,
                            "-cp",
                            System.getProperty("java.class.path"),
                            StartupProbe.class.getName(),
                            kind.name(),
                            dataDir.toString())
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            try (BufferedReader output = probe.inputReader()) {
                output.readLine();
                first[i] = (System.nanoTime() - start) / 1e6;
                if (!probe.waitFor(1, TimeUnit.MINUTES) || probe.exitValue() != 0) {
                    throw new IllegalStateException("the probe failed: " + kind);
                }
                further[i] = Long.parseLong(output.readLine()) / 1e6;
            } finally {
                probe.destroyForcibly();
                delete(dataDir);
            }
        }
        report(kind + ": first put, ms", first);
        report(kind + ": further member, ms", further);
    }

    /** One caller reads one key, linearizably. The two clients alternate, so that noise affects both. */
    private static void measureGets() throws Exception {
        try (MetaStore store = MetaStore.inMemory()
                        .listen(URI.create("http://127.0.0.1:0"))
                        .start();
                Client jetcd =
                        Client.builder().endpoints(store.clientEndpoints()).build()) {
            store.client().put("key", new byte[VALUE_BYTES]);
            ByteSequence key = ByteSequence.from("key", UTF_8);
            Callable<byte[]> inProcess =
                    () -> store.client().get("key").orElseThrow().valueBytes();
            Callable<byte[]> loopback = () -> jetcd.getKVClient()
                    .get(key)
                    .get()
                    .getKvs()
                    .get(0)
                    .getValue()
                    .getBytes();
            meanMicros(loopback, WARM_UP);
            meanMicros(inProcess, WARM_UP.dividedBy(3));
            meanMicros(loopback, WARM_UP.dividedBy(3));
            double[] local = new double[SAMPLES];
            double[] remote = new double[SAMPLES];
            double[] ratio = new double[SAMPLES];
            for (int i = 0; i < SAMPLES; i++) {
                local[i] = meanMicros(inProcess, WINDOW);
                remote[i] = meanMicros(loopback, WINDOW);
                ratio[i] = remote[i] / local[i];
            }
            report("get in process, us", local);
            report("get with jetcd, us", remote);
            report("jetcd / in process", ratio);
        }
    }

    private static double meanMicros(Callable<byte[]> get, Duration window) throws Exception {
        long start = System.nanoTime();
        long calls = 0;
        long elapsed;
        do {
            if (get.call().length != VALUE_BYTES) {
                throw new IllegalStateException("the get returned a wrong value");
            }
            calls++;
            elapsed = System.nanoTime() - start;
        } while (elapsed < window.toNanos());
        return elapsed / 1e3 / calls;
    }

    private static void report(String name, double[] samples) {
        Arrays.sort(samples);
        System.out.printf(
                Locale.ROOT,
                "%-34s %8.1f (%.1f..%.1f)%n",
                name,
                samples[SAMPLES / 2],
                samples[0],
                samples[SAMPLES - 1]);
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
