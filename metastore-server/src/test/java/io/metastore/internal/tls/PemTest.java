package io.metastore.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import io.metastore.server.internal.net.tls.TestCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PemTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"#", "# ", "\t## ", "; ", "// "})
    void blockThatIsCommentedOutCountsForNothing(String mark) throws Exception {
        TestCa ca = new TestCa(directory, "ca");
        TestCa.Issued old = ca.issue("old");
        TestCa.Issued current = ca.issue("current");
        String retired = (Files.readString(old.certificate()) + Files.readString(old.key()) + listOf(ca))
                .replaceAll("(?m)^", mark);
        byte[] file =
                bytes(retired + Files.readString(current.certificate()) + Files.readString(current.key()) + listOf(ca));

        assertThat(Pem.certificates(file)).containsExactly(Pem.certificates(Files.readAllBytes(current.certificate())));
        PublicKey key = Pem.certificates(file)[0].getPublicKey();
        assertThat(Pem.privateKeyOf(file, key)).isEqualTo(Pem.privateKeyOf(Files.readAllBytes(current.key()), key));
        assertThat(Pem.revocationLists(file)).hasSize(1);
        assertThatThrownBy(() -> Pem.certificates(bytes(retired))).isInstanceOf(CertificateException.class);
        assertThatThrownBy(() -> Pem.revocationLists(bytes(retired))).isInstanceOf(CRLException.class);
    }

    @Test
    void indentedAndOneLineBlocksLoad() throws Exception {
        String pem = Files.readString(new TestCa(directory, "ca").certificate());
        String file = "# CAs\r" + pem.indent(4) + pem.replace("\n", " ") + pem.replace("\n", "") + " # the last one";

        assertThat(Pem.certificates(bytes(file))).hasSize(3).containsOnly(Pem.certificates(bytes(pem)));
    }

    @Test
    void fileWithoutAListOrWithAnIncompleteOneIsRefused() throws Exception {
        String list = listOf(new TestCa(directory, "ca"));

        assertThat(Pem.revocationLists(bytes(list + list))).hasSize(2);
        assertThatThrownBy(() -> Pem.revocationLists(bytes(list + list.substring(0, 60))))
                .hasMessageContaining("incomplete");
        assertThatThrownBy(() -> Pem.revocationLists(new byte[0])).hasMessageContaining("no revocation list");
    }

    @Test
    void fileThatMixesDerAndPemListsIsRefused() throws Exception {
        String pem = "\n" + listOf(new TestCa(directory, "ca"));
        byte[] mixed = Bytes.concat(Files.readAllBytes(directory.resolve("list")), bytes(pem));

        assertThatThrownBy(() -> Pem.revocationLists(mixed)).hasMessageContaining("mixes PEM and DER");
    }

    private String listOf(TestCa ca) throws Exception {
        Path der = directory.resolve("list");
        ca.revoke(der);
        return "-----BEGIN X509 CRL-----\n%s\n-----END X509 CRL-----\n"
                .formatted(Base64.getMimeEncoder().encodeToString(Files.readAllBytes(der)));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
