package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.RemoteClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One scheduler process. The three use nine loopback ports, from 40 above the variable PORT. */
final class Instance {
    private static final int BASE = Integer.parseInt(System.getenv().getOrDefault("PORT", "28300")) + 40;
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final String name;
    final Path dataDir;
    final Path log;
    final String clientUrl;
    private final int httpPort;
    private Process process;

    Instance(int index, Path directory) throws IOException {
        name = "abc".substring(index, index + 1);
        dataDir = directory.resolve(name);
        log = Files.writeString(Path.of("target", name + ".log"), "");
        clientUrl = "http://127.0.0.1:" + (BASE + 3 + index);
        httpPort = BASE + 6 + index;
    }

    void start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                Scheduler.class.getName(),
                "--INSTANCE=" + name,
                "--PEER_SECRET=" + "s3".repeat(16),
                "--metastore.members=a=http://127.0.0.1:%d,b=http://127.0.0.1:%d,c=http://127.0.0.1:%d"
                        .formatted(BASE, BASE + 1, BASE + 2),
                "--metastore.data-dir=" + dataDir,
                "--metastore.client-url=" + clientUrl,
                "--server.port=" + httpPort));
        command.addAll(List.of(arguments));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }

    RemoteClient connect() {
        return MetaStore.connect(clientUrl);
    }

    /** Returns whether the instance has responded with 200. */
    boolean accepts(String method, String path) throws InterruptedException {
        assertThat(process.isAlive()).as("%s is running; see %s", name, log).isTrue();
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofSeconds(40))
                .build();
        try {
            return HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
        } catch (IOException notListening) {
            return false;
        }
    }

    void stop() throws InterruptedException {
        process.destroy();
        assertThat(process.waitFor(60, TimeUnit.SECONDS))
                .as("%s exits on SIGTERM", name)
                .isTrue();
    }

    void kill() throws InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
    }
}
