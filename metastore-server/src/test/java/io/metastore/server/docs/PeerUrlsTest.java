package io.metastore.server.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PeerUrlsTest {
    /** The manual's hosts have addresses in 10.0.0.0/8, or use the variable IP. */
    private static final Pattern PLAINTEXT = Pattern.compile("http://(10\\.[\\d.]+|\\$IP):2380");

    /** A peer secret gives TLS on http URLs. */
    private static final Pattern SECRET =
            Pattern.compile("--peer-secret-file=|peer-secret-file: |\\.peerSecret\\(|metastore\\.peer-secret=");

    @Test
    void examplesThatSpanHostsUsePeerTls() {
        assertThat(Page.current().stream()
                        .filter(page -> !SECRET.matcher(page.text()).find())
                        .flatMap(
                                page -> PLAINTEXT.matcher(page.text()).results().map(url -> page + ": " + url.group())))
                .isEmpty();
    }
}
