package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.RemoteClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs {@link Scheduler} on one embedded member, on three, and as their remote client. Here all share one JVM. */
public final class Deployments {
    private static final int JOBS = 6;
    private static final URI ANY_PORT = URI.create("http://127.0.0.1:0");

    private Deployments() {}

    public static void main(String[] args) throws Exception {
        run(Files.createTempDirectory(Path.of("target"), "data")).forEach(System.out::println);
    }

    /** Returns the jobs of one instance in each deployment. */
    static List<List<String>> run(Path data) throws Exception {
        List<List<String>> shares = new ArrayList<>();
        try (MetaStore alone = MetaStore.inMemory(data.resolve("a")).start();
                Scheduler only = new Scheduler("only", alone.client())) {
            IntStream.range(0, JOBS).forEach(job -> only.submit(String.valueOf(job)));
            shares.add(awaitEvenShares(only));
        }
        try (MetaStore a = MetaStore.inMemory(data.resolve("a"))
                        .listen(ANY_PORT)
                        .cluster("a", Map.of("a", freeUrl()))
                        .start();
                MetaStore b = join("b", data.resolve("b"), freeUrl(), ANY_PORT, a.clientEndpoints());
                MetaStore c = join("c", data.resolve("c"), freeUrl(), ANY_PORT, a.clientEndpoints())) {
            try (Scheduler first = new Scheduler("a", a.client());
                    Scheduler second = new Scheduler("b", b.client());
                    Scheduler third = new Scheduler("c", c.client())) {
                shares.add(awaitEvenShares(first, second, third));
            }
            List<URI> endpoints = Stream.of(a, b, c)
                    .map(member -> member.clientEndpoints().get(0))
                    .toList();
            try (RemoteClient client = MetaStore.connect(endpoints);
                    Scheduler first = new Scheduler("x", client);
                    Scheduler second = new Scheduler("y", client)) {
                shares.add(awaitEvenShares(first, second));
            }
        }
        return shares;
    }

    private static MetaStore join(String name, Path dataDir, URI peerUrl, URI clientUrl, List<URI> endpoints) {
        try (RemoteClient cluster = MetaStore.connect(endpoints)) {
            return MetaStore.inMemory(dataDir)
                    .listen(clientUrl)
                    .join(name, peerUrl, cluster)
                    .start();
        }
    }

    private static List<String> awaitEvenShares(Scheduler... instances) throws InterruptedException {
        while (true) {
            List<List<String>> shares =
                    Stream.of(instances).map(Scheduler::ownJobs).toList();
            if (shares.stream().allMatch(share -> share.size() == JOBS / instances.length)) {
                return shares.get(0);
            }
            Thread.sleep(20);
        }
    }

    private static URI freeUrl() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            return URI.create("http://127.0.0.1:" + socket.getLocalPort());
        }
    }
}
