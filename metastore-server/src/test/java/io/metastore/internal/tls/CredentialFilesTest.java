package io.metastore.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.internal.remote.ClientTls;
import io.metastore.server.internal.net.tls.TestCa;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CredentialFilesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
    void namesTheEncodingThatAFileMustHave(String charset) throws Exception {
        TestCa.Issued issued = new TestCa(directory, "ca").issue("client");
        X509Certificate leaf = Pem.certificates(Files.readAllBytes(issued.certificate()))[0];
        byte[] certificate = onWindows(Files.readString(issued.certificate()), charset);
        byte[] key = onWindows(Files.readString(issued.key()), charset);

        assertThatThrownBy(() -> Pem.certificates(certificate)).hasMessageContaining("UTF-8");
        assertThatThrownBy(() -> Pem.privateKeyOf(key, leaf.getPublicKey())).hasMessageContaining("UTF-8");
        assertThatThrownBy(() -> TextFiles.password(onWindows("secret", charset)))
                .hasMessageContaining("UTF-8");
    }

    @Test
    void readsFilesWithAByteOrderMarkAndCrlf() throws Exception {
        String charset = "UTF-8";
        TestCa ca = new TestCa(directory, "ca");
        TestCa.Issued issued = ca.issue("client");
        Path list = directory.resolve("list.crl");
        ca.revoke(list, issued);
        String crl = "-----BEGIN X509 CRL-----\n"
                + Base64.getEncoder()
                        .encodeToString(Pem.revocationLists(Files.readAllBytes(list))
                                .getFirst()
                                .getEncoded())
                + "\n-----END X509 CRL-----\n";

        X509Certificate leaf = Pem.certificates(onWindows(Files.readString(issued.certificate()), charset))[0];

        assertThat(leaf.getSerialNumber()).isEqualTo(issued.serial());
        assertThat(Pem.privateKeyOf(onWindows(Files.readString(issued.key()), charset), leaf.getPublicKey()))
                .isEqualTo(Pem.privateKeyOf(Files.readAllBytes(issued.key()), leaf.getPublicKey()));
        assertThat(Pem.revocationLists(onWindows(crl, charset)).getFirst().isRevoked(leaf))
                .isTrue();
        assertThat(TextFiles.password(onWindows(" p\u00e4ss \n", charset))).isEqualTo(" p\u00e4ss ");
        assertThat(TextFiles.password(onWindows("\n \nsecret\n\t\n\n", charset)))
                .isEqualTo("secret");
    }

    private static byte[] onWindows(String text, String charset) throws Exception {
        return ("\uFEFF" + text.replace("\n", "\r\n")).getBytes(charset);
    }

    @Test
    void passwordInAnotherEncodingIsRefused() {
        assertThatThrownBy(() -> TextFiles.password(new byte[] {'p', (byte) 0xe4, 's'}))
                .hasMessage("the file is not UTF-8");
    }

    @Test
    void hostCasComeFromTheBundleAndAllDirectoriesDespiteBadFiles() throws Exception {
        Path bundle = new TestCa(directory, "bundled").certificate();
        Files.writeString(
                bundle, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" + Files.readString(bundle));
        Path listed = Files.createDirectory(directory.resolve("listed"));
        Files.createSymbolicLink(listed.resolve("hash.0"), new TestCa(directory, "linked").certificate());
        Files.createSymbolicLink(listed.resolve("dangling"), directory.resolve("missing"));

        HostCas host = new HostCas(Map.of(
                "SSL_CERT_FILE", bundle.toString(), "SSL_CERT_DIR", directory.resolve("missing") + "::" + listed));

        assertThat(host.read())
                .map(ca -> ca.getSubjectX500Principal().getName())
                .containsExactly("CN=bundled", "CN=linked");
    }

    @Test
    void clientKeepsItsContextUntilARotationIsComplete() throws Exception {
        TestCa ca = new TestCa(directory, "ca");
        TestCa.Issued used = ca.issue("used");
        TestCa.Issued next = ca.issue("next");
        ClientTls tls = ClientTls.ofPem(ca.certificate(), used.certificate(), used.key());
        SslContext first = tls.context();

        Files.write(used.certificate(), Files.readAllBytes(next.certificate()));
        assertThat(tls.context()).isSameAs(first);

        Files.write(used.key(), Files.readAllBytes(next.key()));
        assertThat(tls.context()).isNotSameAs(first);
    }

    @Test
    void fileIsReadUpToTheLimit() throws Exception {
        Path file = Files.write(directory.resolve("large"), new byte[CredentialFiles.MAX_BYTES]);
        assertThat(CredentialFiles.read(file)).hasSize(CredentialFiles.MAX_BYTES);

        Files.write(file, new byte[CredentialFiles.MAX_BYTES + 1]);
        assertThatThrownBy(() -> CredentialFiles.read(file)).hasMessageContaining("exceeds 4194304 bytes");
    }
}
