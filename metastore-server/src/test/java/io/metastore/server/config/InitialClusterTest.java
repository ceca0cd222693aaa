package io.metastore.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(10)
class InitialClusterTest {

    private static List<URI> initialMemberUrls(String cluster, String advertised) throws Exception {
        return InitialCluster.of(cluster, "t").requireFounder("a", InitialCluster.peerUrls(advertised));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            b=http://h:1                        | http://h:1 | couldn't find local name "a" in the initial cluster configuration
            a=http://h:1,b=http://h:1           | http://h:1 | initial cluster a=http://h:1,b=http://h:1 has duplicate url
            a=http://127.0.0.1:1                | http://127.0.0.1:2 | --initial-cluster has a=http://127.0.0.1:1 but missing from --initial-advertise-peer-urls=http://127.0.0.1:2
            a=http://127.0.0.1:1                | http://127.0.0.1:1,http://127.0.0.1:2 | --initial-advertise-peer-urls has http://127.0.0.1:2 but missing from --initial-cluster=a=http://127.0.0.1:1
            a=http://localhost:1                | http://127.0.0.1:1 | --initial-cluster has a=http://localhost:1
            """)
    void rejectsInconsistentSettings(String cluster, String advertised, String reason) {
        assertThatThrownBy(() -> initialMemberUrls(cluster, advertised))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=http://h:1,b=http://h:2,", ",a=http://h:1,,b=http://h:2"})
    void emptyListElementsAreIgnored(String list) throws Exception {
        assertThat(InitialCluster.of(list, "t")).hasToString("a=http://h:1,b=http://h:2");
    }

    /** 127.1 stands in for a host name, because it also has to be resolved. */
    @Test
    void hostNameMatchesItsResolvedAddress() throws Exception {
        assertThat(initialMemberUrls("a=http://127.1:1,a=http://127.0.0.1:2", "http://127.0.0.1:1,http://127.1:2"))
                .hasToString("[http://127.0.0.1:2, http://127.1:1]");
    }
}
