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
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs {@link Scheduler} on one embedded member, on three, as their remote client, and on a backup. Here all share one JVM. */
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
        Map<String, URI> peers = Map.of("a", freeUrl(), "b", freeUrl(), "c", freeUrl());
        String secret = UUID.randomUUID().toString(); // a real service reads it from its configuration
        Path backup = data.resolve("backup.db");
        try (MetaStore a = start("a", data.resolve("a"), peers, secret, ANY_PORT);
                MetaStore b = start("b", data.resolve("b"), peers, secret, ANY_PORT);
                MetaStore c = start("c", data.resolve("c"), peers, secret, ANY_PORT)) {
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
                client.admin().snapshot(backup);
            }
        }
        try (MetaStore restored = restore("a", data.resolve("restored"), Map.of("a", peers.get("a")), secret, backup);
                Scheduler only = new Scheduler("only", restored.client())) {
            shares.add(awaitEvenShares(only));
        }
        return shares;
    }

    private static MetaStore start(String name, Path dataDir, Map<String, URI> peers, String secret, URI clientUrl) {
        return MetaStore.inMemory(dataDir)
                .cluster(name, peers)
                .peerSecret(secret)
                .listen(clientUrl)
                .start();
    }

    private static MetaStore restore(String name, Path dataDir, Map<String, URI> peers, String secret, Path backup) {
        return MetaStore.inMemory(dataDir)
                .cluster(name, peers)
                .peerSecret(secret)
                .restoreFrom(backup)
                .start();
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
