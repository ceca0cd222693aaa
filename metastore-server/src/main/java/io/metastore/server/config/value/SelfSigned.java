package io.metastore.server.config.value;

import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The self-signed certificate of {@code --auto-tls} and {@code --peer-auto-tls}. It is stored in the data directory,
 * and generated if missing (etcd: client/pkg/transport/listener.go, SelfCert).
 *
 * @param directory holds the certificate and its key
 * @param hosts the hosts that the certificate covers
 * @param years the validity period
 */
public record SelfSigned(Path directory, List<String> hosts, int years) {
    private static final Logger LOG = LoggerFactory.getLogger(SelfSigned.class);
    private static final String CURVE = "secp256r1";

    public SelfSigned {
        hosts = List.copyOf(hosts);
    }

    /** Returns the certificate and key files, and generates both if either is missing. */
    public CertificateFiles files() throws IOException {
        Path certificate = directory.resolve("cert.pem");
        Path key = directory.resolve("key.pem");
        if (!Files.exists(certificate) || !Files.exists(key)) {
            Files.createDirectories(directory, OwnerOnly.directory(directory));
            generate(certificate, key);
        }
        return new CertificateFiles(certificate, key);
    }

    private void generate(Path certificate, Path key) throws IOException {
        Instant now = Instant.now();
        Instant end = now.plus(Duration.ofDays(365L * years));
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec(CURVE));
            KeyPair pair = generator.generateKeyPair();
            X500Name name = new X500Name("O=metastore");
            X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                    name,
                    new BigInteger(127, new SecureRandom()),
                    Date.from(now),
                    Date.from(end),
                    name,
                    pair.getPublic());
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
            builder.addExtension(
                    Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment));
            builder.addExtension(
                    Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
            builder.addExtension(Extension.subjectAlternativeName, false, names(hosts));
            X509CertificateHolder signed =
                    builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()));
            X509Certificate generated = new JcaX509CertificateConverter().getCertificate(signed);
            // The key first: a certificate without it would not be replaced.
            Files.deleteIfExists(key);
            Files.createFile(key, OwnerOnly.file(key));
            Files.write(key, pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
            Files.write(certificate, pem("CERTIFICATE", generated.getEncoded()));
        } catch (GeneralSecurityException | OperatorCreationException impossible) {
            throw new IOException("cannot generate a self-signed certificate", impossible);
        }
        LOG.warn("automatically generate certificates cert-file={} hosts={} not-after={}", certificate, hosts, end);
    }

    private static GeneralNames names(List<String> hosts) {
        return new GeneralNames(hosts.stream()
                .map(host -> new GeneralName(
                        host.matches("[0-9.]+|.*:.*") ? GeneralName.iPAddress : GeneralName.dNSName, host))
                .toArray(GeneralName[]::new));
    }

    private static byte[] pem(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(label, body, label)
                .getBytes(StandardCharsets.US_ASCII);
    }
}
