package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Procedures that work on etcd, and that no guard against second clusters may stop. */
@Timeout(180)
@Tag("long")
class OrdinaryProceduresTest extends VolumeScenario {

    @Test
    void initialMemberWithExistingFoundsOnlyWithPeersThatWaitForIt() throws Exception {
        initial = List.of(a, b);
        b.launch("existing").assertRefused("cannot fetch cluster info");
        a.launch("new").awaitFounding();

        b.launch("existing").put("founded");

        assertThat(a.has("founded")).isTrue();
    }

    @Test
    void drillServesBesideProductionAndARestoreInPlaceOpensItsClientPort() throws Exception {
        startAll("new");
        var snapshot = saveSnapshot();
        initial = List.of(a);
        Node drill = new Node(a.name);
        String sparePort = drill.peerUrl;
        drill.volume = "drill";
        drill.peerUrl = a.peerUrl;
        restore(snapshot, drill, "drill");

        drill.launch("new", Map.of(Flag.LISTEN_PEER_URLS, sparePort)).put("in the drill");
        b.put("in production");
        assertThat(a.has("in the drill")).isFalse();
        drill.kill();

        int port = FreePorts.next();
        restore(snapshot, a.wipe(), "restored");
        a.launch("new", Map.of(Flag.LISTEN_CLIENT_URLS, "http://127.0.0.1:" + port));

        Eventually.answer(LocalCluster.BOUND, () -> {
            new Socket("127.0.0.1", port).close();
            return true;
        });
        b.put("on the old cluster");
        assertThat(a.started).isNotDone();
    }
}
