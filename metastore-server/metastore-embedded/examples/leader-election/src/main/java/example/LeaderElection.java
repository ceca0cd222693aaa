package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Txn;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Three instances of a service, each with its own member, take turns as leader. Here they share one JVM. */
public final class LeaderElection {
    private LeaderElection() {}

    public static void main(String[] args) throws Exception {
        System.out.println("Leaders, in order: " + run());
    }

    static List<String> run() throws Exception {
        Map<String, URI> peers = Map.of("a", freeUrl(), "b", freeUrl(), "c", freeUrl());
        String secret = UUID.randomUUID().toString();
        List<MetaStore> stores = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(peers.size());
        try {
            List<Future<Boolean>> terms = new ArrayList<>();
            for (String name : peers.keySet()) {
                MetaStore store = MetaStore.inMemory()
                        .cluster(name, peers)
                        .peerSecret(secret)
                        .startAsync();
                stores.add(store);
                terms.add(threads.submit(
                        () -> leadOnce(name, store.whenReady().get().client())));
            }
            for (Future<Boolean> term : terms) {
                term.get(1, TimeUnit.MINUTES);
            }
            return stores.get(0).client().scan("reports/").stream()
                    .sorted(Comparator.comparingLong(KeyValue::modRevision))
                    .map(KeyValue::value)
                    .toList();
        } finally {
            threads.shutdownNow();
            stores.forEach(MetaStore::close);
        }
    }

    private static boolean leadOnce(String name, MetaStoreClient client) throws InterruptedException {
        try (Leadership leadership = client.campaign("reporter", name)) {
            // The guard rejects the write if this instance has lost the leadership without noticing.
            Txn report = Txn.when(leadership.guard()).then(Op.put("reports/" + name, name));
            return client.commit(report).succeeded();
        }
    }

    private static URI freeUrl() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            return URI.create("http://127.0.0.1:" + socket.getLocalPort());
        }
    }
}
