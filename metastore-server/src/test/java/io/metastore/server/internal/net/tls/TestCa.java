package io.metastore.server.internal.net.tls;

import io.metastore.server.config.value.CertificateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.Map;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.X509CRLHolder;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** A CA that issues certificates for tests. */
public final class TestCa {
    private static final Duration LONG = Duration.ofDays(2);
    private static final GeneralNames LOOPBACK_NAMES = new GeneralNames(new GeneralName[] {
        new GeneralName(GeneralName.dNSName, "localhost"), new GeneralName(GeneralName.iPAddress, "127.0.0.1")
    });

    private final Path directory;
    private final String name;
    private final String algorithm;
    /** The CA certificates from this one up, without the root. */
    private final String chain;

    private final KeyPair keys;
    private final Path certificate;
    private int serial = 1;

    /** Files of a certificate and its key. */
    public record Issued(Path certificate, Path key, BigInteger serial) {
        public CertificateFiles files() {
            return new CertificateFiles(certificate, key);
        }
    }

    public TestCa(Path directory, String name) {
        this(directory, name, "EC");
    }

    /** @param algorithm the key algorithm of the CA and the certificates that it issues: EC, RSA or Ed25519 */
    public TestCa(Path directory, String name, String algorithm) {
        this(directory, name, algorithm, null, null);
    }

    private TestCa(
            Path directory, String name, String algorithm, @Nullable TestCa above, @Nullable GeneralName permitted) {
        this.directory = directory;
        this.name = "CN=" + name;
        this.algorithm = algorithm;
        this.keys = newKeys();
        this.certificate = directory.resolve(name + ".pem");
        TestCa signer = above == null ? this : above;
        BigInteger number = above == null ? BigInteger.valueOf(Long.MAX_VALUE) : BigInteger.ONE;
        String own =
                pem("CERTIFICATE", signer.sign(this.name, keys, Instant.now().plus(LONG), number, null, permitted));
        this.chain = above == null ? "" : own + above.chain;
        write(certificate, own);
    }

    /** Creates an intermediate CA, which appends its own certificate to those that it issues. */
    public TestCa intermediate(String caName, String caAlgorithm) {
        return new TestCa(directory, caName, caAlgorithm, this, null);
    }

    /** Creates an intermediate CA whose name constraints permit only this subtree. */
    public TestCa intermediateFor(String caName, GeneralName permitted) {
        return new TestCa(directory, caName, algorithm, this, permitted);
    }

    public Path certificate() {
        return certificate;
    }

    /** Issues a client and server certificate for localhost and 127.0.0.1. */
    public Issued issue(String commonName) {
        return issue(commonName, Instant.now().plus(LONG));
    }

    public Issued issue(String commonName, Instant end) {
        return issue(commonName, end, LOOPBACK_NAMES);
    }

    /** Issues a certificate for only these names, such as {@code new GeneralName(GeneralName.dNSName, "host")}. */
    public Issued issueFor(String commonName, GeneralName... names) {
        return issue(commonName, Instant.now().plus(LONG), new GeneralNames(names));
    }

    /** Issues a certificate as SPIFFE does: with an empty subject, and only these URIs as its names. */
    public Issued issueWorkload(String... uris) {
        return issueWorkload(Instant.now().plus(LONG), uris);
    }

    public Issued issueWorkload(Instant end, String... uris) {
        GeneralName[] names = Stream.of(uris).map(TestCa::uri).toArray(GeneralName[]::new);
        return issue("workload", "", end, new GeneralNames(names));
    }

    public static GeneralName uri(String uri) {
        return new GeneralName(GeneralName.uniformResourceIdentifier, uri);
    }

    private Issued issue(String commonName, Instant end, GeneralNames names) {
        return issue(commonName, commonName.isEmpty() ? "O=nameless" : "CN=" + commonName, end, names);
    }

    private Issued issue(String fileName, String subject, Instant end, GeneralNames names) {
        KeyPair pair = newKeys();
        BigInteger number = BigInteger.valueOf(++serial);
        Path file = directory.resolve("%s-%s-%d.pem".formatted(name.substring(3), fileName, serial));
        Path key = directory.resolve(file.getFileName() + ".key");
        write(file, pem("CERTIFICATE", sign(subject, pair, end, number, names, null)) + chain);
        write(key, pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
        return new Issued(file, key, number);
    }

    /** Writes a CRL that revokes the given certificates. */
    public void revoke(Path list, Issued... revoked) {
        revokeAs(name, list, revoked);
    }

    /** Signs the CRL with this CA's key, but names the given issuer in it. */
    void revokeAs(String issuer, Path list, Issued... revoked) {
        X509v2CRLBuilder builder = new X509v2CRLBuilder(new X500Name(issuer), new Date());
        for (Issued one : revoked) {
            builder.addCRLEntry(one.serial(), new Date(), CRLReason.keyCompromise);
        }
        X509CRLHolder signed = builder.build(signer());
        try {
            Files.write(list, signed.getEncoded());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ContentSigner signer() {
        try {
            String signature = switch (algorithm) {
                case "EC" -> "SHA256withECDSA";
                case "RSA" -> "SHA256withRSA";
                default -> algorithm;
            };
            return new JcaContentSignerBuilder(signature).build(keys.getPrivate());
        } catch (OperatorCreationException e) {
            throw new AssertionError(e);
        }
    }

    /** Signs a certificate. A CA certificate has no subject alternative names. */
    private byte[] sign(
            String subject,
            KeyPair pair,
            Instant end,
            BigInteger number,
            @Nullable GeneralNames names,
            @Nullable GeneralName permitted) {
        try {
            JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                    new X500Name(name),
                    number,
                    Date.from(Instant.now().minus(LONG)),
                    Date.from(end),
                    subject.isEmpty() ? new X500Name(new RDN[0]) : new X500Name(subject),
                    pair.getPublic());
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(names == null));
            if (permitted != null) {
                builder.addExtension(
                        Extension.nameConstraints,
                        true,
                        new NameConstraints(new GeneralSubtree[] {new GeneralSubtree(permitted)}, null));
            }
            if (names != null) {
                builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                    KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                }));
                builder.addExtension(Extension.subjectAlternativeName, subject.isEmpty(), names);
            }
            X509Certificate signed = new JcaX509CertificateConverter().getCertificate(builder.build(signer()));
            return signed.getEncoded();
        } catch (GeneralSecurityException | IOException e) {
            throw new AssertionError(e);
        }
    }

    private KeyPair newKeys() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            generator.initialize(Map.of("EC", 256, "RSA", 2048, "Ed25519", 255).get(algorithm));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static String pem(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, body, label);
    }

    private static void write(Path file, String pem) {
        try {
            Files.writeString(file, pem, StandardCharsets.US_ASCII);
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
