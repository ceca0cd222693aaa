package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.config.ConfigException;
import io.metastore.server.config.Flag;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.Options;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.value.DiscoverySrv;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.net.dns.NameServer;
import io.metastore.server.internal.net.dns.Resolver;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The hosts are IP addresses, so that no other name server is queried. */
@Timeout(60)
class DnsDiscoveryTest {
    @TempDir
    static Path etc;

    private static final DiscoverySrv DOMAIN = new DiscoverySrv("example.org", "");

    private static InitialCluster find(NameServer dns, DiscoverySrv where, String ownUrl) throws ConfigException {
        return new DnsDiscovery(new Resolver(dns.url(), etc)).find(where, "a", List.of(URI.create(ownUrl)), "token");
    }

    @Test
    void discoversMembersFromSrvRecords() throws Exception {
        try (NameServer dns =
                new NameServer(Map.of("_etcd-server._tcp.example.org", List.of("127.0.0.1:1", "127.0.0.2:2")))) {
            InitialCluster cluster = find(dns, DOMAIN, "http://127.0.0.2:2");

            assertThat(cluster).hasToString("127.0.0.1:1=http://127.0.0.1:1,a=http://127.0.0.2:2");
            assertThat(cluster.token()).isEqualTo("token");
        }
    }

    @Test
    void supportsTlsAndSeveralClustersPerDomain() throws Exception {
        try (NameServer dns = new NameServer(Map.of(
                "_etcd-server-ssl-blue._tcp.example.org", List.of("127.0.0.1:1"),
                "_etcd-server._tcp.example.org", List.of("127.0.0.1:2")))) {
            assertThat(find(dns, new DiscoverySrv("example.org", "blue"), "https://127.0.0.1:1"))
                    .hasToString("a=https://127.0.0.1:1");
            assertThat(find(dns, DOMAIN, "http://127.0.0.1:2")).hasToString("a=http://127.0.0.1:2");
        }
    }

    @Test
    void memberMissingFromTheRecordsDoesNotBootstrapItsOwnCluster() throws Exception {
        try (NameServer dns =
                new NameServer(Map.of("_etcd-server._tcp.example.org", List.of("127.0.0.1:1", "127.0.0.2:2")))) {
            assertThatThrownBy(() -> find(dns, DOMAIN, "http://127.0.0.3:3"))
                    .isInstanceOf(ConfigException.class)
                    .hasMessage("cannot find local etcd member \"a\" in SRV records");
            assertThatThrownBy(() -> find(dns, new DiscoverySrv("example.com", ""), "http://127.0.0.1:1"))
                    .isInstanceOf(ConfigException.class);
        }
    }

    /** The member was killed before it flushed the member list. Its log has the peers' IDs but not their URLs. */
    @Test
    void restartedMemberWithoutAMemberListRepeatsDiscovery() throws Exception {
        ServerConfig config = ServerConfig.from(Options.of(Map.of(
                Flag.NAME, "a",
                Flag.DISCOVERY_SRV, "example.org",
                Flag.INITIAL_ADVERTISE_PEER_URLS, "http://127.0.0.2:2")));
        String token = config.initialCluster().token();
        long other = ClusterIds.ofInitialMember(List.of("http://127.0.0.1:1"), token);
        long self = ClusterIds.ofInitialMember(List.of("http://127.0.0.2:2"), token);
        Identity identity = new Identity(ClusterIds.ofCluster(List.of(other, self)), self);
        Bootstrap served = new Bootstrap(identity, List.of(), List.of());
        Bootstrap joined = new Bootstrap(new Identity(11, 22), List.of(), List.of());
        try (NameServer dns =
                new NameServer(Map.of("_etcd-server._tcp.example.org", List.of("127.0.0.1:1", "127.0.0.2:2")))) {
            DnsDiscovery discovery = new DnsDiscovery(new Resolver(dns.url(), etc));

            Bootstrap found = served.withOthers(config, discovery);

            assertThat(found.identity()).isEqualTo(identity);
            assertThat(found.contacts()).extracting(Member::id).containsExactlyInAnyOrder(other, self);
            assertThat(joined.withOthers(config, discovery))
                    .as("a member that joined later knows its peers by other IDs")
                    .isSameAs(joined);
        }
    }
}
