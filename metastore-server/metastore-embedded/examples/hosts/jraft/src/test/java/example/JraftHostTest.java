package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcClient;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import com.alipay.sofa.jraft.util.Endpoint;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.StartupException;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.testing.MetaStoreTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class JraftHostTest {
    @Test
    @MetaStoreTest
    void applicationsJraftKeepsItsBoltTransportWhileAMemberRuns() {
        // Neither object opens a socket.
        assertEquals(
                BoltRpcServer.class,
                RaftRpcServerFactory.createRaftRpcServer(new Endpoint("127.0.0.1", 1))
                        .getClass());
        CliClientServiceImpl cli = new CliClientServiceImpl();
        assertTrue(cli.init(new CliOptions()));
        try {
            assertEquals(BoltRpcClient.class, cli.getRpcClient().getClass());
        } finally {
            cli.shutdown();
        }
    }

    /** The thresholds make the member log requests as slow, through the host's SLF4J 1.7. */
    @Test
    @MetaStoreTest(flags = {"--warning-apply-duration=1ns", "--warning-unary-request-duration=1ns"})
    void inMemoryMemberServes(MetaStoreClient client) {
        for (int i = 0; i < 500; i++) {
            client.put("keys/" + i, new byte[10_000]);
        }
        assertEquals(500, client.scan("keys/").count());
    }

    @Test
    void onDiskMemberNamesTheRocksDbVersionItNeeds(@TempDir Path dataDir) {
        String message = assertThrows(StartupException.class, MetaStore.onDisk(dataDir)::start)
                .getMessage();
        assertTrue(message.matches(".*org.rocksdb:rocksdbjni \\d+.*8\\.8\\.1.*"), message);
    }
}
