package example;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.RemoteClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Compares the throughput of the remote client and of jetcd, both with defaults, against one running server. */
public final class RemoteBenchmark {
    private static final int ALTERNATIONS = 5;
    private static final int KEYS = 1000;
    private static final byte[] VALUE = new byte[256];

    /** Sends one request. The result is true if the response is correct. */
    private interface Request extends Function<String, CompletableFuture<Boolean>> {}

    private record Scenario(String name, int inFlight, Request ours, Request jetcd) {}

    private RemoteBenchmark() {}

    public static void main(String[] args) throws Exception {
        if (args.length == 0) {
            throw new IllegalArgumentException("usage: RemoteBenchmark ENDPOINT [WINDOW_MILLIS]");
        }
        Duration window = Duration.ofMillis(args.length > 1 ? Long.parseLong(args[1]) : 1200);
        try (RemoteClient ours = MetaStore.connect(args[0]);
                Client jetcd = Client.builder().endpoints(args[0]).build()) {
            IntStream.range(0, KEYS).forEach(i -> ours.put(key(i), VALUE));
            List<Scenario> scenarios = scenarios(ours.async(), jetcd.getKVClient());
            for (int warmUp = 0; warmUp < ALTERNATIONS; warmUp++) {
                for (Scenario scenario : scenarios) {
                    throughput(scenario.ours(), scenario.inFlight(), window);
                    throughput(scenario.jetcd(), scenario.inFlight(), window);
                }
            }
            System.out.println("Requests per second; median (min..max) of " + ALTERNATIONS + " alternations");
            for (Scenario scenario : scenarios) {
                measure(scenario, window);
            }
        }
    }

    private static List<Scenario> scenarios(AsyncMetaStoreClient ours, KV jetcd) {
        Request ourPut = key -> ours.put(key, VALUE).thenApply(revision -> revision > 0);
        Request ourGet =
                key -> ours.get(key).thenApply(found -> found.orElseThrow().valueBytes().length == VALUE.length);
        Request theirPut = key -> jetcd.put(bytes(key), ByteSequence.from(VALUE))
                .thenApply(put -> put.getHeader().getRevision() > 0);
        Request theirGet = key -> jetcd.get(bytes(key))
                .thenApply(found -> found.getKvs().get(0).getValue().getBytes().length == VALUE.length);
        return List.of(
                new Scenario("put", 64, ourPut, theirPut),
                new Scenario("get", 64, ourGet, theirGet),
                new Scenario("put", 1, ourPut, theirPut),
                new Scenario("get", 1, ourGet, theirGet));
    }

    private static void measure(Scenario scenario, Duration window) throws InterruptedException {
        double[] ours = new double[ALTERNATIONS];
        double[] jetcd = new double[ALTERNATIONS];
        double[] ratio = new double[ALTERNATIONS];
        for (int i = 0; i < ALTERNATIONS; i++) {
            ours[i] = throughput(scenario.ours(), scenario.inFlight(), window);
            jetcd[i] = throughput(scenario.jetcd(), scenario.inFlight(), window);
            ratio[i] = ours[i] / jetcd[i];
        }
        System.out.printf(
                Locale.ROOT,
                "%s, %2d in flight: MetaStore %s, jetcd %s, ratio %s%n",
                scenario.name(),
                scenario.inFlight(),
                summary("%.0f", ours),
                summary("%.0f", jetcd),
                summary("%.2f", ratio));
    }

    private static double throughput(Request request, int inFlight, Duration window) throws InterruptedException {
        Semaphore slots = new Semaphore(inFlight);
        AtomicReference<RuntimeException> error = new AtomicReference<>();
        long start = System.nanoTime();
        int sent = 0;
        while (System.nanoTime() - start < window.toNanos()) {
            slots.acquire();
            request.apply(key(sent++)).whenComplete((correct, failure) -> {
                if (failure != null || !correct) {
                    error.set(new IllegalStateException("a request failed or had a wrong response", failure));
                }
                slots.release();
            });
        }
        slots.acquire(inFlight);
        if (error.get() != null) {
            throw error.get();
        }
        return sent * 1e9 / (System.nanoTime() - start);
    }

    private static String key(int number) {
        return "benchmark/" + number % KEYS;
    }

    private static ByteSequence bytes(String key) {
        return ByteSequence.from(key, StandardCharsets.UTF_8);
    }

    private static String summary(String number, double[] samples) {
        Arrays.sort(samples);
        return String.format(
                Locale.ROOT,
                number + " (" + number + ".." + number + ")",
                samples[ALTERNATIONS / 2],
                samples[0],
                samples[ALTERNATIONS - 1]);
    }
}
