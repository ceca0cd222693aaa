package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerAddressesTest {
    @ParameterizedTest
    @CsvSource({
        "http://old:1, http://new:1, '[http://old:1, http://new:1]'",
        "https://old:1, https://new:1, '[https://old:1, https://new:1]'",
        "https://old:1, http://new:1, [https://old:1]",
        "http://old:1, http://old:1, [http://old:1]"
    })
    void announcedUrlIsAFallbackUnlessItDropsTls(URI committed, URI announced, String expected) {
        PeerAddresses addresses = new PeerAddresses();
        addresses.set(Map.of(1L, List.of(committed)));
        addresses.announced(1, List.of(announced));

        assertThat(addresses.of(1)).hasToString(expected);
    }

    @Test
    void onlyTheMemberListNamesRecipientsOfTheKeyOnceItIsCurrent() {
        List<URI> urls = List.of(URI.create("http://host:1"));
        long member = 1;
        long removed = 2;
        long invented = 3;
        PeerAddresses addresses = new PeerAddresses();
        List.of(member, removed, invented).forEach(id -> addresses.addHint(id, urls));
        addresses.set(Map.of(member, urls));
        assertThat(addresses.listed(invented)).isEqualTo(urls);

        addresses.endHints(id -> id != invented);

        assertThat(addresses.listed(member)).isEqualTo(urls);
        assertThat(addresses.listed(removed)).isEmpty();
        assertThat(addresses.of(removed)).as("Raft may still need its vote").isEqualTo(urls);
        assertThat(addresses.listed(invented)).isEmpty();
        assertThat(addresses.of(invented)).isEmpty();
    }
}
