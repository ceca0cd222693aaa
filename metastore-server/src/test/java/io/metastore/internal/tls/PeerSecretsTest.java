package io.metastore.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerSecretsTest {
    private static final String SECRET = "0123456789abcdef0123456789ABCDEF";

    @ParameterizedTest
    @ValueSource(strings = {"%s", "%s\n", "%s\r\n", "\n %s \t\n\n", "%1$s\n%1$s", "# a comment\n#%1$s0\n%1$s"})
    void lineEndingsAndEncodingsGiveTheSameSecret(String format) {
        String text = format.formatted(SECRET);
        for (byte[] file : new byte[][] {text.getBytes(UTF_8), ("\uFEFF" + text).getBytes(UTF_8)}) {
            assertThat(PeerSecrets.parse(TextFiles.decode(file)).values()).containsExactly(SECRET);
        }
    }

    @Test
    void fingerprintIsTheStartOfSha256sum() {
        assertThat(PeerSecrets.parse(SECRET + "\n").fingerprints()).containsExactly("f02ae380");
    }

    @Test
    void unusableSecretIsRefusedWithItsCauseAndIsNotQuoted() {
        assertThatThrownBy(() -> PeerSecrets.parse(SECRET + "\nhunter2"))
                .hasMessageContaining("line 2 is too short")
                .hasMessageNotContaining("hunter2");
        assertThatThrownBy(() -> PeerSecrets.parse("the secret of the production cluster\n" + SECRET))
                .hasMessageContaining("line 1 has a space");
        assertThatThrownBy(() -> PeerSecrets.parse(TextFiles.decode(SECRET.getBytes(UTF_16))))
                .hasMessageContaining("UTF-8");
        assertThatThrownBy(() -> PeerSecrets.parse(SECRET + SECRET + "\n" + "A".repeat(22) + "==\n"))
                .hasMessageContaining("wrapped, as by openssl rand -base64 64");
        assertThatThrownBy(() -> PeerSecrets.parse("#".repeat(32))).hasMessageContaining("commented out");
        assertThatThrownBy(() -> PeerSecrets.parse("\r\n")).hasMessageContaining("empty");
        assertThat(PeerSecrets.parse(SECRET).toString()).doesNotContain(SECRET);
    }
}
