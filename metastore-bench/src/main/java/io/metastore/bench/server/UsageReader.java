package io.metastore.bench.server;

import io.metastore.bench.client.Client;
import io.metastore.bench.client.Connection;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads each member's {@code /metrics}, which works on any system, and what Linux knows about local ones. */
final class UsageReader implements AutoCloseable {
    /** A sample in Prometheus's format. */
    private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)(?:\\{.*})? ([\\d.eE+-]+)$");

    private static final int SECTOR_BYTES = 512;

    private final List<URI> members;
    private final HttpClient http;

    UsageReader(Connection connection) {
        members = connection.members();
        HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        if (connection.tls() != null) {
            builder.sslContext(connection.tls().context());
        }
        http = builder.build();
    }

    /** The directory holds the data of the local processes. */
    Usage read(List<Long> pids, @Nullable Path directory) throws InterruptedException {
        Map<String, Double> values = new HashMap<>();
        Map<String, Double> threads = new HashMap<>();
        try {
            for (URI member : members) {
                add(get(member.resolve("/metrics")).body(), values);
            }
        } catch (IOException noMetrics) {
            // A proxy may not serve them, and a sum of only some members would be wrong.
            values.clear();
        }
        double seconds = System.nanoTime() / 1e9;
        for (long pid : pids) {
            addThreads(Path.of("/proc", Long.toString(pid), "task"), threads);
        }
        if (directory != null) {
            addDisk(directory, values);
        }
        return new Usage(seconds, values, threads);
    }

    HttpResponse<String> get(URI url) throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(url).timeout(Client.TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
    }

    private static void add(String samples, Map<String, Double> sums) {
        SAMPLE.matcher(samples)
                .results()
                .forEach(sample -> sums.merge(sample.group(1), Double.parseDouble(sample.group(2)), Double::sum));
    }

    /** Reads the counters of the whole device, because those of a process count a large folio for each small write. */
    private static void addDisk(Path directory, Map<String, Double> values) {
        try {
            long device = (long) Files.getAttribute(directory, "unix:dev");
            long major = (device >> 8) & 0xfff;
            long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
            double[] fields = Arrays.stream(Files.readString(Path.of("/sys/dev/block", major + ":" + minor, "stat"))
                            .strip()
                            .split(" +"))
                    .mapToDouble(Double::parseDouble)
                    .toArray();
            values.put(Usage.DISK_REQUESTS, fields[0] + fields[4]);
            values.put(Usage.DISK_READ_BYTES, fields[2] * SECTOR_BYTES);
            values.put(Usage.DISK_WRITTEN_BYTES, fields[6] * SECTOR_BYTES);
        } catch (IOException noBlockDevice) {
            // These figures stay unmeasured.
        }
    }

    private static void addThreads(Path tasks, Map<String, Double> seconds) {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(tasks)) {
            for (Path thread : threads) {
                String name = textOrEmpty(thread.resolve("comm")).replaceFirst("[-#\\d\\s]+$", "");
                String nanos = textOrEmpty(thread.resolve("schedstat")).replaceFirst("(?s) .*", "");
                if (!name.isEmpty() && !nanos.isEmpty()) {
                    seconds.merge(name, Long.parseLong(nanos) / 1e9, Double::sum);
                }
            }
        } catch (IOException noProc) {
            seconds.clear();
        }
    }

    /** A thread may have exited, and other systems have no {@code /proc}. */
    private static String textOrEmpty(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            return "";
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
