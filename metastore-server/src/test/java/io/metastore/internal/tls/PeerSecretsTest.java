package io.metastore.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeerSecretsTest {
    private static final String SECRET = "0123456789abcdef0123456789ABCDEF";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%s",
                "%s\n",
                "%s\r\n",
                "\n %s \t\n\n",
                "%1$s\n%1$s",
                "# a comment\n#%1$s0\n%1$s",
                "%s  # since May",
                "%s\t#old\r\n"
            })
    void lineEndingsAndEncodingsGiveTheSameSecret(String format) {
        String text = format.formatted(SECRET);
        for (byte[] file : new byte[][] {text.getBytes(UTF_8), ("\uFEFF" + text).getBytes(UTF_8)}) {
            assertThat(PeerSecrets.parse(TextFiles.decode(file)).values()).containsExactly(SECRET);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ----------------------------------------    | repeats one character
            ${METASTORE_PEER_SECRET_PRODUCTION}         | not expanded
            "${SECRET}"                                 | not expanded
            production-cluster-${PEER_SECRET:-default}  | not expanded
            $METASTORE_PEER_SECRET_OF_PRODUCTION        | not expanded
            $(METASTORE_PEER_SECRET_OF_PRODUCTION)      | not expanded
            /run/secrets/metastore-peer-secret          | path of a file
            file:/run/secrets/MetaStore-peer-secret     | path of a file
            """)
    void guessableLineIsRefused(String line, String cause) {
        assertThatThrownBy(() -> PeerSecrets.parse(SECRET + "\n" + line))
                .hasMessageContainingAll("line 2", cause)
                .hasMessageNotContaining(line);
    }

    @Test
    void pathOfAnExistingFileIsRefused(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("Peer-Secret-Of-The-Cluster"), SECRET);
        assertThatThrownBy(() -> PeerSecrets.parse(file.toString())).hasMessageContaining("path of a file");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/k3Jd/9xQpL2mZ7vB1nC4sT8wY6uE0aR5fH+gDiOjKc=", "$q7#L${x!9]Zr&2m@Vb^4k*Tn8(Wd%1c+"})
    void generatedSecretWithPunctuationIsAccepted(String secret) {
        assertThat(PeerSecrets.parse(secret).values()).containsExactly(secret);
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
