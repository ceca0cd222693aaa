package io.metastore.embedded.client;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.internal.setup.TempDirectory;
import io.metastore.embedded.testing.Ports;
import io.metastore.server.process.TcpProxy;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Three members of MetaStore or etcd, with a round trip of 10 ms between them and a relay in front of each client port. */
final class ModelCluster implements AutoCloseable {
    private final TempDirectory directory = TempDirectory.create();
    private final boolean etcd;
    private final List<Member> members = new ArrayList<>();

    ModelCluster(boolean etcd) throws IOException {
        this.etcd = etcd;
        for (int i = 0; i < 3; i++) {
            members.add(new Member("m" + i));
        }
        for (Member member : members) {
            member.start();
        }
        members.forEach(Member::awaitReady);
    }

    List<Member> members() {
        return members;
    }

    RemoteClient connect(String user, boolean throughRelays) {
        return MetaStore.remote(members.stream()
                        .map(member -> throughRelays ? member.clientLink.endpoint() : member.url.toString())
                        .toArray(String[]::new))
                .credentials(user, AuthAdmin.PASSWORD)
                .connect();
    }

    @Override
    public void close() throws IOException {
        for (Member member : members) {
            member.stop.run();
            member.clientLink.close();
            member.peerLink.close();
        }
        directory.close();
    }

    final class Member {
        final URI url = Ports.freeUrl();
        final TcpProxy clientLink = new TcpProxy(url);
        private final URI peerUrl = Ports.freeUrl();
        private final TcpProxy peerLink = new TcpProxy(peerUrl, Duration.ofMillis(5), 0);
        private final String name;
        private volatile Runnable stop = () -> {};

        private Member(String name) throws IOException {
            this.name = name;
        }

        void restart() throws IOException {
            stop.run();
            start();
            awaitReady();
        }

        private void start() throws IOException {
            List<String> flags = new ArrayList<>(List.of(
                    "--name=" + name,
                    "--data-dir=" + directory.path().resolve(name),
                    "--listen-client-urls=" + url,
                    "--advertise-client-urls=" + url,
                    "--listen-peer-urls=" + peerUrl,
                    "--initial-advertise-peer-urls=http://" + peerLink.endpoint(),
                    members.stream()
                            .map(member -> member.name + "=http://" + member.peerLink.endpoint())
                            .collect(Collectors.joining(",", "--initial-cluster=", "")),
                    "--max-request-bytes=400000", // also the size of a watch fragment
                    "--bcrypt-cost=4",
                    "--auth-token-ttl=2"));
            if (etcd) {
                flags.add(
                        0, Path.of(System.getenv("METASTORE_ETCD_BIN"), "etcd").toString());
                Process process = new ProcessBuilder(flags)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start();
                stop = () -> process.destroyForcibly().onExit().join();
            } else {
                // Only the test compacts, so that it knows which watches may fail.
                stop = MetaStore.inMemory()
                        .retainAllHistory()
                        .memoryBudget(1 << 30)
                        .flags(flags.toArray(String[]::new))
                        .startAsync()::close;
            }
        }

        private void awaitReady() {
            try (RemoteClient client = MetaStore.remote(List.of(url))
                    .credentials("root", AuthAdmin.PASSWORD)
                    .timeout(Duration.ofSeconds(90))
                    .connect()) {
                client.get("ready");
            }
        }
    }
}
