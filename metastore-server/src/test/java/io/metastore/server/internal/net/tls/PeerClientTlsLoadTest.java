package io.metastore.server.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.TlsConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a member loads the TLS context for dialing peers. */
@Timeout(30)
class PeerClientTlsLoadTest {
    @Test
    void withoutTlsSettingsTheContextIsCreatedOnFirstUse() throws IOException {
        PeerClientTls tls = PeerClientTls.load(TlsConfig.NONE);
        assertThat(tls.isMade()).isFalse();

        assertThat(tls.context().isClient()).isTrue();
        assertThat(tls.context()).isSameAs(tls.context());
        assertThat(tls.isMade()).isTrue();
    }

    @Test
    void unreadableFilesAreReportedAtStart(@TempDir Path directory) {
        TlsConfig missing = new TlsConfig(
                null,
                null,
                null,
                directory.resolve("missing.pem"),
                false,
                null,
                AllowedNames.ANY,
                false,
                List.of(),
                List.of(),
                false);

        assertThatThrownBy(() -> PeerClientTls.load(missing))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("missing.pem");
    }
}
