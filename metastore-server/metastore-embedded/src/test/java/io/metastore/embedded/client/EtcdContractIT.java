package io.metastore.embedded.client;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.internal.setup.TempDirectory;
import io.metastore.embedded.testing.Ports;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;

@EnabledIfEnvironmentVariable(named = "METASTORE_ETCD_BIN", matches = ".+")
class EtcdContractIT extends ClientContract {
    EtcdContractIT() throws Exception {
        super(Link.selected().inFrontOf(new Etcd()));
    }

    private static final class Etcd implements Backend {
        private final TempDirectory directory = TempDirectory.create();
        private final URI endpoint = Ports.freeUrl();
        private final URI peer = Ports.freeUrl();
        private Process process;
        private final RemoteClient client;

        Etcd() throws IOException {
            launch();
            client = MetaStore.connect(List.of(endpoint));
        }

        private void launch() throws IOException {
            process = new ProcessBuilder(
                            Path.of(System.getenv("METASTORE_ETCD_BIN"), "etcd").toString(),
                            "--data-dir=" + directory.path(),
                            "--listen-client-urls=" + endpoint,
                            "--advertise-client-urls=" + endpoint,
                            "--listen-peer-urls=" + peer,
                            "--initial-advertise-peer-urls=" + peer,
                            "--initial-cluster=default=" + peer,
                            "--heartbeat-interval=10",
                            "--election-timeout=100",
                            "--bcrypt-cost=4",
                            "--quota-backend-bytes=" + QUOTA)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try (RemoteClient root = MetaStore.remote(List.of(endpoint))
                    .credentials("root", "open-sesame")
                    .connect()) {
                root.get("ready");
            } catch (RuntimeException failure) {
                process.destroyForcibly();
                throw failure;
            }
        }

        @Override
        public MetaStoreClient client() {
            return client;
        }

        @Override
        public URI endpoint() {
            return endpoint;
        }

        @Override
        public boolean isEtcd() {
            return true;
        }

        @Override
        public void restart() throws Exception {
            process.destroyForcibly().waitFor();
            launch();
        }

        @Override
        public void close() throws InterruptedException {
            client.close();
            process.destroyForcibly().waitFor();
            directory.close();
        }
    }
}
