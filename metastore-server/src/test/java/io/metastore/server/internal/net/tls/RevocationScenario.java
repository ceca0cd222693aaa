package io.metastore.server.internal.net.tls;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Random CAs, a chain, a trusted file and revocation lists, with the verdict that they must get. The verdict comes from who
 * issued what, without parsing a certificate. Every CA counts its serial numbers from 1000.
 */
final class RevocationScenario {
    private static final int CAS = 5;

    /** A name with its key. A CA that is cross-signed or renewed has several certificates. */
    private record Holder(String name, KeyPair keys) {
        ContentSigner signer() throws Exception {
            return new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
        }
    }

    private record Issued(Holder subject, Holder issuer, long serial, boolean expired, String pem) {
        boolean isSelfSigned() {
            return subject.equals(issuer);
        }

        @Override
        public String toString() {
            return subject.name + " by " + issuer.name + " #" + serial + (expired ? " (expired)" : "");
        }
    }

    private final Random random;
    private final List<Holder> cas = new ArrayList<>();
    private final List<Issued> issued = new ArrayList<>();
    private final Issued leaf;
    private final Set<Issued> revoked = new HashSet<>();
    private List<Issued> presented = List.of();
    private List<Issued> trusted = List.of();

    /** The chain is valid until the lists apply. */
    RevocationScenario(Random random) throws Exception {
        this.random = random;
        for (int i = 0; i < CAS; i++) {
            Holder ca = newHolder("ca" + i);
            boolean isRoot = i == 0 || random.nextInt(5) == 0;
            issue(ca, isRoot ? ca : anyCa(), false);
            if (i > 0 && random.nextInt(3) == 0) {
                issue(ca, anyCa(), random.nextInt(3) == 0);
            }
            cas.add(ca);
        }
        List<Issued> ofCas = List.copyOf(issued);
        leaf = issue(newHolder("leaf"), anyCa(), false);
        do {
            presented =
                    Stream.concat(Stream.of(leaf), some(ofCas, 0.5).stream()).toList();
            trusted = some(ofCas, 0.5);
        } while (!isAccepted());
        revoked.addAll(some(issued, 0.25));
    }

    private static Holder newHolder(String name) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        return new Holder(name, generator.generateKeyPair());
    }

    private Holder anyCa() {
        return cas.get(random.nextInt(cas.size()));
    }

    private <T> List<T> some(List<T> all, double share) {
        List<T> chosen = new ArrayList<>(all);
        chosen.removeIf(_ -> random.nextDouble() >= share);
        Collections.shuffle(chosen, random);
        return chosen;
    }

    private Issued issue(Holder subject, Holder issuer, boolean expired) throws Exception {
        long serial = 1000
                + issued.stream().filter(each -> each.issuer.equals(issuer)).count();
        var builder = new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + issuer.name),
                BigInteger.valueOf(serial),
                inDays(-2),
                inDays(expired ? -1 : 1),
                new X500Name("CN=" + subject.name),
                subject.keys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(subject.name.startsWith("ca")));
        builder.addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")));
        String pem = TestCertificate.block(
                "CERTIFICATE", builder.build(issuer.signer()).getEncoded());
        issued.add(new Issued(subject, issuer, serial, expired, pem));
        return issued.getLast();
    }

    private static Date inDays(int days) {
        return Date.from(Instant.now().plus(Duration.ofDays(days)));
    }

    /** The presented certificates and the key. */
    String chainFile() {
        return pemOf(presented)
                + TestCertificate.block(
                        "PRIVATE KEY", leaf.subject.keys.getPrivate().getEncoded());
    }

    String trustedFile() {
        return pemOf(trusted);
    }

    private static String pemOf(List<Issued> certificates) {
        return certificates.stream().map(Issued::pem).collect(Collectors.joining());
    }

    String emptyList() throws Exception {
        return listOf(cas.getFirst(), Set.of());
    }

    /** One list of each CA, in any order. Some are past their next update, which must not matter. */
    String lists() throws Exception {
        StringBuilder file = new StringBuilder();
        for (Holder ca : some(cas, 1)) {
            file.append(listOf(ca, revoked));
        }
        return file.toString();
    }

    private String listOf(Holder ca, Set<Issued> listed) throws Exception {
        X509v2CRLBuilder list = new X509v2CRLBuilder(new X500Name("CN=" + ca.name), inDays(-2))
                .setNextUpdate(inDays(random.nextBoolean() ? -1 : 1));
        listed.stream()
                .filter(each -> each.issuer.equals(ca))
                .forEach(
                        each -> list.addCRLEntry(BigInteger.valueOf(each.serial), inDays(-2), CRLReason.keyCompromise));
        return TestCertificate.block("X509 CRL", list.build(ca.signer()).getEncoded());
    }

    /** Whether a path without a revoked certificate leads to a trusted CA that has no revoked CA above it. */
    boolean isAccepted() {
        return hasPath(leaf);
    }

    private boolean hasPath(Issued from) {
        if (from.expired || revoked.contains(from)) {
            return false;
        }
        return (trusted.contains(from) && !isBelowRevoked(from))
                || issuersOf(from).anyMatch(this::hasPath);
    }

    private boolean isBelowRevoked(Issued certificate) {
        return issuersOf(certificate).anyMatch(ca -> revoked.contains(ca) || isBelowRevoked(ca));
    }

    private Stream<Issued> issuersOf(Issued certificate) {
        return Stream.concat(presented.stream(), trusted.stream())
                .filter(ca -> !certificate.isSelfSigned() && ca.subject.equals(certificate.issuer));
    }

    @Override
    public String toString() {
        return "presented " + presented + ", trusted " + trusted + ", revoked "
                + issued.stream().filter(revoked::contains).toList();
    }
}
