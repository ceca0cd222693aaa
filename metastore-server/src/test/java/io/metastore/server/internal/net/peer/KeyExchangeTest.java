package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.Listener;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs members with different cluster keys on loopback ports. */
@Timeout(60)
class KeyExchangeTest {
    private static final Duration BOUND = Duration.ofSeconds(20);
    private static final ClusterKey OLD = ClusterKey.random(10);

    private final List<PeerNetwork> networks = new ArrayList<>();
    private final Map<URI, ClusterKey> stored = new ConcurrentHashMap<>();
    private final URI a = freeUrl();
    private final URI b = freeUrl();
    private final URI c = freeUrl();

    @AfterEach
    void close() {
        networks.forEach(PeerNetwork::close);
    }

    @Test
    void memberThatHasMissedTheKeyGetsItAtItsListedUrl() throws Exception {
        PeerNetwork first = start(1, a, OLD, Map.of(2L, List.of(b)));
        PeerNetwork second = start(2, b, ClusterKey.random(20), Map.of(1L, List.of(a)));

        awaitLinks(first, 1, second, 2);
        assertThat(stored).isEqualTo(Map.of(a, OLD, b, OLD));
    }

    @Test
    void olderKeySpreadsOverLinksThatAreUp() throws Exception {
        PeerNetwork first = start(1, a, ClusterKey.random(30), Map.of(2L, List.of(b), 3L, List.of(c)));
        PeerNetwork second = start(2, b, ClusterKey.random(20), Map.of(1L, List.of(a)));
        awaitLinks(first, 1, second, 2);

        var unused = start(3, c, OLD, Map.of(1L, List.of(a)));

        Eventually.await(BOUND, stored::toString, () -> stored.equals(Map.of(a, OLD, b, OLD, c, OLD)));
        awaitLinks(first, 1, second, 2);
    }

    @Test
    void keyAdmitsAMemberThatHasMoved() throws Exception {
        PeerNetwork first = start(1, a, OLD, Map.of(2L, List.of(b)));
        PeerNetwork moved = start(2, c, OLD, Map.of(1L, List.of(a)));

        awaitLinks(first, 1, moved, 2);
    }

    @Test
    void strangerWithAStoppedMembersIdIsNeitherAcceptedNorDialed() throws Exception {
        PeerNetwork first = start(1, a, OLD, Map.of(2L, List.of(b)));
        PeerNetwork stranger = start(2, c, ClusterKey.random(1), Map.of(1L, List.of(a)));

        Eventually.await(
                BOUND, () -> "four refusals", () -> stranger.traffic().get(1L).sendFailures() >= 4);
        assertThat(first.isConnected(2)).isFalse();
        assertThat(stranger.isConnected(1)).isFalse();
        assertThat(stored).isEmpty();
    }

    @Test
    void keyIsOfferedOnlyAtAListedUrlAndOnlyOnRequestOrOverTls() {
        KeyExchange member = new KeyExchange(OLD, key -> {});
        KeyExchange caller = new KeyExchange(ClusterKey.random(1), key -> {});
        assertThat(member.sign(headers(1, 2, a), true, false).proof().offer()).isNull();
        assertThat(member.sign(headers(1, 2, a), true, true).proof().offer()).isEqualTo(OLD);

        assertThat(member.check(caller.sign(headers(2, 1, b), true, true), true, false))
                .as("an older key without the challenge")
                .isEqualTo(KeyExchange.Verdict.EXCHANGING);

        assertThat(member.sign(headers(1, 2, a), false, true).proof().offer()).isNull();
        assertThat(member.sign(headers(1, 2, a), true, false).proof().offer()).isEqualTo(OLD);
        assertThat(member.sign(headers(1, 2, a), true, false).toString()).doesNotContain(OLD.hex());
    }

    @Test
    void proofFitsOnlyItsRecipientAndUrls() {
        KeyExchange keys = new KeyExchange(OLD, key -> {});
        KeyProof proof = keys.sign(headers(1, 2, a), false, false).proof();

        assertThat(keys.check(headers(1, 2, a).with(proof), false, false)).isEqualTo(KeyExchange.Verdict.PROVEN);
        assertThat(keys.check(headers(1, 3, a).with(proof), false, false)).isEqualTo(KeyExchange.Verdict.REFUSED);
        assertThat(keys.check(headers(1, 2, c).with(proof), false, false)).isEqualTo(KeyExchange.Verdict.REFUSED);
    }

    private static PeerHeaders headers(long from, long to, URI url) {
        return new PeerHeaders(1, from, to, List.of(url), false, null, 0, url, 0, null);
    }

    private static void awaitLinks(PeerNetwork one, long oneId, PeerNetwork other, long otherId) throws Exception {
        Eventually.await(
                BOUND,
                () -> "both links",
                () -> one.connectedFor(otherId) != null && other.connectedFor(oneId) != null);
    }

    private static URI freeUrl() {
        return URI.create("http://127.0.0.1:" + FreePorts.next());
    }

    private PeerNetwork start(long id, URI url, ClusterKey key, Map<Long, List<URI>> peers) throws IOException {
        var listener =
                new Listener(new InetSocketAddress(url.getHost(), url.getPort()), true, false, Listener.Traffic.GRPC);
        var settings = new PeerNetwork.Settings(
                1,
                id,
                List.of(url),
                List.of(listener),
                null,
                TestDialers.plain(),
                new KeyExchange(key, shared -> stored.put(url, shared)),
                1 << 20,
                "test-",
                Duration.ofSeconds(1),
                reporter -> {});
        PeerNetwork network = PeerNetwork.start(settings, new ClusterView() {
            @Override
            public boolean wasRemoved(long member) {
                return false;
            }

            @Override
            public MembersResponse members() {
                return MembersResponse.getDefaultInstance();
            }
        });
        networks.add(network);
        network.setMembers(peers);
        return network;
    }
}
