package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The steps that charts and operators take around a member's start. */
@Tag("long")
@Timeout(120)
class OperatorScriptsTest {
    @TempDir
    Path directory;

    @Test
    void removedMemberJoinsOnlyOnceItIsAddedAgain() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 3, Map.of(Flag.STRICT_RECONFIG_CHECK, "false"))) {
            LocalMember leader = cluster.awaitLeader();
            LocalMember member = cluster.awaitFollower();
            String name = member.name();
            Path data = directory.resolve(name);
            leader.put("key");

            for (String before : List.of("nothing", "a refused start", "a reset")) {
                long id = member.id();
                cluster.stop(member);
                leader.cluster()
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
                if (before.equals("a refused start")) {
                    assertThatThrownBy(() -> cluster.join(name)).cause().hasMessageContaining("permanently removed");
                    assertThat(data.resolve("member/identity")).exists();
                } else if (before.equals("a reset")) {
                    Files.delete(data.resolve("member/wal/placeholder.wal"));
                }
                String url = member.peerUrl();
                // As in etcd, an ID derives from the URL and the second, and a removed one is refused.
                long added = Eventually.answer(LocalCluster.BOUND, () -> add(leader, url));

                member = cluster.join(name);

                assertThat(member.id()).as("after %s", before).isEqualTo(added);
                assertThat(member.has("key")).isTrue();
                assertThat(data.toFile().list()).containsExactlyInAnyOrder("member", "member.removed");
            }

            cluster.stop(member);
            Files.delete(data.resolve("member/wal/placeholder.wal"));
            assertThatThrownBy(() -> cluster.join(name)).cause().hasMessageContaining("was emptied");
            assertThat(cluster.failures).isEmpty();
        }
    }

    @Test
    void peerPortListsMembersUnlessItIsAloneOrAPageAsks() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 1, Map.of())) {
            LocalMember first = cluster.awaitLeader();
            HttpRequest.Builder members = HttpRequest.newBuilder(URI.create(first.peerUrl() + "/members"));
            assertThat(send(members).statusCode()).isEqualTo(403);

            String url = cluster.newPeerUrl("m2");
            long added = add(first, url);

            HttpResponse<String> list = send(members);
            assertThat(list.body())
                    .contains(
                            "{\"id\":" + Long.toUnsignedString(added) + ",\"peerURLs\":[\"" + url + "\"]}",
                            "\"name\":\"m1\"");
            assertThat(list.headers().firstValue("X-Etcd-Cluster-ID"))
                    .as("without it, a joining etcd exits")
                    .isEmpty();
            assertThat(send(members.copy().header("Origin", "http://page.test")).statusCode())
                    .isEqualTo(403);
            assertThat(send(members.copy().header("Accept-Language", "en")).statusCode())
                    .isEqualTo(403);
            assertThat(send(members.copy().uri(URI.create(first.peerUrl() + "/raft")))
                            .statusCode())
                    .isEqualTo(404);
        }
    }

    @Test
    void memberWithoutAQuorumAcceptsConnections() throws Exception {
        URI client = URI.create("http://127.0.0.1:" + FreePorts.next());
        try (LocalCluster cluster = new LocalCluster(directory, 2, Map.of())) {
            List.copyOf(cluster.members()).forEach(cluster::stop);

            CompletableFuture<LocalMember> first = CompletableFuture.supplyAsync(
                    () -> cluster.join(
                            "m1",
                            Map.of(
                                    Flag.LISTEN_CLIENT_URLS,
                                    client.toString(),
                                    Flag.ADVERTISE_CLIENT_URLS,
                                    client.toString())),
                    task -> new Thread(task).start());
            try {
                Eventually.answer(LocalCluster.BOUND, () -> new Socket(client.getHost(), client.getPort()))
                        .close();
                assertThat(first).isNotDone();
            } finally {
                cluster.join("m2");
            }

            first.get().put("key");
        }
    }

    private static long add(LocalMember member, String url) {
        return member.cluster()
                .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build())
                .getMember()
                .getID();
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HttpClient.newHttpClient()
                .send(request.timeout(LocalCluster.BOUND).build(), HttpResponse.BodyHandlers.ofString());
    }
}
