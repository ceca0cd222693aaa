package io.metastore.embedded.client;

import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import java.net.URI;
import java.util.function.Function;

/** A new single-member cluster with a quota of {@link #QUOTA} bytes, and the client under test. */
interface Backend {
    int QUOTA = 16 << 20;

    MetaStoreClient client();

    /** Returns a client that bypasses the {@link Link}, to load data. */
    default MetaStoreClient direct() {
        return client();
    }

    URI endpoint();

    default boolean isEtcd() {
        return false;
    }

    /** Kills the member and starts it again. */
    void restart() throws Exception;

    void close() throws Exception;

    /** A MetaStore member. */
    record Ours(TestCluster cluster, MetaStoreClient client) implements Backend {
        static Backend start(Function<TestCluster, MetaStoreClient> connect) {
            TestCluster cluster = TestCluster.builder()
                    .flags("--quota-backend-bytes=" + QUOTA)
                    .start();
            return new Ours(cluster, connect.apply(cluster));
        }

        @Override
        public URI endpoint() {
            return cluster.clientEndpoints().get(0);
        }

        @Override
        public void restart() {
            TestMember member = cluster.leader();
            member.kill();
            member.restart();
        }

        @Override
        public void close() {
            if (client instanceof RemoteClient remote) {
                remote.close();
            }
            cluster.close();
        }
    }
}
