package io.metastore.server.internal.net.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.metastore.internal.tls.ChainVerifier;
import io.metastore.internal.tls.Pem;
import io.metastore.internal.tls.SubjectAltNames;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("long")
class ChainVerifierTest {
    private static final String P256 = "secp256r1";

    private final TestCertificate ca;

    ChainVerifierTest() throws Exception {
        ca = new TestCertificate(null, P256).ca();
    }

    @Test
    void acceptsSevenIntermediates() throws Exception {
        String chain = chainWithIntermediates(7);

        assertThatCode(() -> verify(ca, chain)).doesNotThrowAnyException();
    }

    @Test
    void rejectsMoreThanTenCertificates() {
        assertThatThrownBy(() -> verify(ca, chainWithIntermediates(10))).hasMessageContaining("more than 10");
    }

    @Test
    void acceptsALeafWithTheSubjectOfItsCa() {
        assertThatCode(() -> verify(ca, ca.issue().withSubjectOf(ca).pem())).doesNotThrowAnyException();
    }

    @Test
    void versionOneLeafWithTheSubjectOfItsCaCannotSign() throws Exception {
        String chain = new TestCertificate(ca, P256).withSubjectOf(ca).issue().chain();

        assertThatThrownBy(() -> verify(ca, chain)).isInstanceOf(CertificateException.class);
    }

    @Test
    void rejectsSha1InAPssSignature() throws Exception {
        TestCertificate rsa = new TestCertificate(null, "rsa1024").ca();

        verify(rsa, rsa.issue().signedWith("SHA256withRSAandMGF1").pem());
        assertThatThrownBy(() ->
                        verify(rsa, rsa.issue().signedWith("SHA1withRSAandMGF1").pem()))
                .hasMessageContaining("SHA-1");
    }

    @Test
    void rejectsAnUnknownCriticalExtensionOfATrustedCertificate() throws Exception {
        ca.with(new ASN1ObjectIdentifier("1.2.3.4"), true, DERNull.INSTANCE);

        assertThatThrownBy(() -> verify(ca, ca.issue().pem())).hasMessageContaining("critical extension");
        assertThatThrownBy(() -> verify(ca, ca.pem())).hasMessageContaining("critical extension");
    }

    @Test
    void rejectsMalformedAlternativeNames() throws Exception {
        TestCertificate leaf = ca.issue().with(Extension.subjectAlternativeName, false, DERNull.INSTANCE);

        assertThatThrownBy(() -> verify(ca, leaf.pem())).hasMessageContaining("malformed subjectAltName");
    }

    @Test
    void uriWithoutASchemeDoesNotHideTheOtherNames() throws Exception {
        GeneralName[] names = {
            new GeneralName(GeneralName.uniformResourceIdentifier, "etcd"),
            new GeneralName(GeneralName.iPAddress, "127.0.0.2")
        };
        String pem = ca.issue()
                .with(Extension.subjectAlternativeName, false, new GeneralNames(names))
                .pem();

        verify(ca, pem);
        assertThat(CallerAddress.check(parse(pem)[0], InetAddress.getLoopbackAddress(), Runnable::run))
                .isCompletedExceptionally();
        assertThat(SubjectAltNames.isFor(parse(pem)[0], "127.0.0.2")).isTrue();
    }

    @Test
    void pathBuilderSeesOnlyCasThatDescendFromTheRoot() throws Exception {
        TestCertificate upper = ca.issue().ca();
        TestCertificate lower = upper.issue().ca();
        TestCertificate forged = new TestCertificate(null, P256).ca().withSubjectOf(ca);
        TestCertificate leaf = lower.issue();
        String presented = leaf.chain()
                + forged.pem()
                + forged.issue().ca().pem()
                + leaf.issue().ca().pem();

        assertThat(ChainVerifier.issuersUnder(parse(ca.pem())[0], parse(presented)))
                .containsExactly(parse(ca.pem() + upper.pem() + lower.pem()));
    }

    @ParameterizedTest
    @CsvSource({
        "true, a.test, spiffe://x.a.test/w, true",
        "true, a.test, https://user@X.a.test:1/w, true",
        "true, a.test, spiffe://xa.test/w, false",
        "true, a.test, https://b.test/@x.a.test, false",
        "true, .a.test, spiffe://a.test/w, false",
        "false, a.test, spiffe://x.a.test/w, false",
        "false, a.test, spiffe://b.test/w, true",
        "false, a.test, https://a.test/w, false",
        "false, a.test, https://x.a.test/w, true" // Go rejects it, but earlier releases followed RFC 5280
    })
    void uriConstraintsCoverSubdomains(boolean permitted, String domain, String uri, boolean accepted)
            throws Exception {
        String chain = ca.issue()
                .ca()
                .constrainingUris(permitted, domain)
                .issueWorkload(uri)
                .chain();

        assertThat(catchThrowable(() -> verify(ca, chain)) == null).isEqualTo(accepted);
    }

    /** The path builder rejects each of these chains for its subdomain, and so does not check the rest. */
    @Test
    void uriConstraintsWaiveNoOtherCheck() throws Exception {
        String uri = "spiffe://x.a.test/w";
        TestCertificate lastCa = limitedCa().with(Extension.basicConstraints, true, new BasicConstraints(0));
        verify(ca, lastCa.issueWorkload(uri).chain());
        verify(
                ca,
                limitedCa()
                        .issue()
                        .ca()
                        .constrainingUris(true, "x.a.test")
                        .issueWorkload(uri)
                        .chain());
        verify(ca, limitedCa().issue().ca().issueWorkload(uri).chain());

        for (TestCertificate issuer : List.of(
                lastCa.issue().ca(),
                limitedCa().shiftedByDays(-2),
                limitedCa().issue(),
                limitedCa().with(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature)),
                limitedCa().with(new ASN1ObjectIdentifier("1.2.3.4"), true, DERNull.INSTANCE),
                limitedCa().with(Extension.policyConstraints, true, new PolicyConstraints(BigInteger.ZERO, null)),
                limitedCa().issue().ca().constrainingUris(true, "b.test"),
                new TestCertificate(null, P256)
                        .ca()
                        .withSubjectOf(ca)
                        .issue()
                        .ca()
                        .constrainingUris(true, "a.test"))) {
            String chain = issuer.issueWorkload(uri).chain();
            assertThatThrownBy(() -> verify(ca, chain))
                    .isInstanceOf(CertificateException.class)
                    .hasMessageContaining(uri);
        }
    }

    private TestCertificate limitedCa() throws Exception {
        return ca.issue().ca().constrainingUris(true, "a.test");
    }

    private String chainWithIntermediates(int count) throws Exception {
        TestCertificate issuer = ca;
        for (int i = 0; i < count; i++) {
            issuer = issuer.issue().ca();
        }
        return issuer.issue().chain();
    }

    private static void verify(TestCertificate root, String chain) throws Exception {
        new ChainVerifier(parse(root.pem())).verify(parse(chain), ChainVerifier.Usage.CLIENT);
    }

    private static X509Certificate[] parse(String pem) throws CertificateException {
        return Pem.certificates(pem.getBytes(UTF_8));
    }
}
