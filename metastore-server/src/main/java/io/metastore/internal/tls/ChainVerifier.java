package io.metastore.internal.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.bouncycastle.asn1.oiw.OIWObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.RSASSAPSSparams;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies certificate chains by Go's rules (crypto/x509, Certificate.Verify), on top of the JDK's PKIX path builder.
 *
 * <p>Unlike the JDK's trust manager, Go ignores the key usage and Netscape type of the leaf, rejects SHA-1, and applies
 * the validity period, constraints and extended key usage of every CA, including the trusted one.
 */
public final class ChainVerifier {
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final String SUBJECT_ALT_NAME = "2.5.29.17";
    private static final String POLICY_CONSTRAINTS = "2.5.29.36";
    private static final int KEY_CERT_SIGN = 5;

    /** The JDK's handshake has the same limit by default, but BoringSSL's does not. */
    private static final int MAX_CERTIFICATES = 10;

    /** The extended key usage that a chain must allow. */
    public enum Usage {
        SERVER("serverAuth", "1.3.6.1.5.5.7.3.1"),
        CLIENT("clientAuth", "1.3.6.1.5.5.7.3.2");

        private final String label;
        private final String oid;

        Usage(String label, String oid) {
            this.label = label;
            this.oid = oid;
        }
    }

    private final List<X509Certificate> trusted;

    /** The trust domains that the CAs name; null if SPIFFE's rules do not apply. */
    private final @Nullable Set<String> trustDomains;

    public ChainVerifier(X509Certificate[] trusted) {
        this(List.of(trusted), null);
    }

    private ChainVerifier(List<X509Certificate> trusted, @Nullable Set<String> trustDomains) {
        this.trusted = trusted;
        this.trustDomains = trustDomains;
    }

    /** Returns a verifier that also applies {@link Spiffe}'s rules to a leaf with a SPIFFE ID. */
    public ChainVerifier withSpiffeRules() {
        return new ChainVerifier(trusted, Spiffe.trustDomainsOf(trusted));
    }

    X509Certificate[] trusted() {
        return trusted.toArray(X509Certificate[]::new);
    }

    /** Verifies a leaf, which is followed by its intermediate CAs in any order. */
    public void verify(X509Certificate[] presented, Usage usage) throws CertificateException {
        try {
            verifyChain(presented, usage);
        } catch (CertificateException rejected) {
            throw SubjectAltNames.withUris(rejected, presented[0]);
        }
    }

    private void verifyChain(X509Certificate[] presented, Usage usage) throws CertificateException {
        X509Certificate leaf = presented[0];
        if (presented.length > MAX_CERTIFICATES) {
            throw rejection(leaf, "chain has more than " + MAX_CERTIFICATES + " certificates");
        }
        checkLeaf(leaf, usage);
        checkExtensions(leaf);
        String domain = Spiffe.trustDomainOf(leaf);
        if (trustDomains != null && domain != null) {
            Spiffe.checkLeaf(leaf);
        }
        if (trusted.contains(leaf)) {
            return;
        }
        // During a rotation several trusted CAs have the same name, and any of them may complete the chain.
        CertificateException failure = null;
        for (X509Certificate root : trusted) {
            if (Stream.of(presented)
                    .anyMatch(each -> each.getIssuerX500Principal().equals(root.getSubjectX500Principal()))) {
                try {
                    verifyAgainst(root, presented, usage);
                    if (trustDomains != null && domain != null) {
                        Spiffe.checkAuthority(root, domain, trustDomains);
                    }
                    return;
                } catch (CertificateException rejected) {
                    failure = rejected;
                }
            }
        }
        throw failure != null
                ? failure
                : rejection(leaf, "signed by unknown authority " + leaf.getIssuerX500Principal());
    }

    /** Checks the requirements that hold whichever CAs are trusted. */
    public static void checkLeaf(X509Certificate leaf, Usage usage) throws CertificateException {
        checkValidity(leaf);
        checkUsage(leaf, usage);
    }

    private static void verifyAgainst(X509Certificate root, X509Certificate[] presented, Usage usage)
            throws CertificateException {
        checkValidity(root);
        checkExtensions(root);
        checkUsage(root, usage);
        List<X509Certificate> path;
        boolean onlyGoRules = Spiffe.trustDomainOf(presented[0]) != null;
        try {
            path = buildPath(root, presented);
        } catch (CertificateException noPath) {
            path = pathUnderUriConstraints(root, presented);
            onlyGoRules = true;
            if (path.isEmpty()) {
                throw noPath;
            }
        }
        checkMaySign(root, path.size() - 1);
        for (int depth = 0; depth < path.size(); depth++) {
            X509Certificate certificate = path.get(depth);
            if (isSignedWithSha1(certificate)) {
                throw rejection(certificate, "has an insecure SHA-1 signature");
            }
            checkExtensions(certificate);
            checkUsage(certificate, usage);
            checkNameConstraints(root, certificate, onlyGoRules);
            for (X509Certificate intermediate : path.subList(depth + 1, path.size())) {
                checkNameConstraints(intermediate, certificate, onlyGoRules);
            }
        }
    }

    private static void checkMaySign(X509Certificate ca, int intermediatesBelow) throws CertificateException {
        boolean[] keyUsage = ca.getKeyUsage();
        if ((keyUsage != null && !keyUsage[KEY_CERT_SIGN])
                || (ca.getVersion() >= 3 && ca.getBasicConstraints() < intermediatesBelow)) {
            throw rejection(ca, "may not sign this chain: check its basicConstraints and keyUsage");
        }
    }

    /**
     * The path builder applies RFC 5280's rules to the URI constraints of an intermediate CA, and cannot be told otherwise.
     * It ignores a trusted CA's constraints, so this verifies the shortest path one link at a time, trusting each issuer
     * in turn. The caller checks the name constraints.
     *
     * @return empty if the path has no URI constraints, or has constraints that only the path builder can check
     */
    private static List<X509Certificate> pathUnderUriConstraints(X509Certificate root, X509Certificate[] presented)
            throws CertificateException {
        List<X509Certificate> issuers = issuersUnder(root, presented);
        List<X509Certificate> path = new ArrayList<>();
        X509Certificate next = presented[0];
        // Each CA in the list has a signer before it, so the walk ends at the root.
        while (next != null && !next.equals(root)) {
            X509Certificate signed = next;
            path.add(signed);
            next = issuers.stream()
                    .filter(ca -> isSignedBy(signed, ca))
                    .findFirst()
                    .orElse(null);
        }
        if (next == null) {
            return List.of();
        }
        boolean constrainsUris = false;
        for (X509Certificate ca : path.subList(1, path.size())) {
            CaConstraints constraints = constraintsOf(ca);
            if (constraints.constrains(GeneralName.directoryName) || ca.getExtensionValue(POLICY_CONSTRAINTS) != null) {
                return List.of();
            }
            constrainsUris |= constraints.constrains(SubjectAltNames.URI);
        }
        if (!constrainsUris) {
            return List.of();
        }
        for (int depth = 0; depth < path.size(); depth++) {
            X509Certificate issuer = depth + 1 < path.size() ? path.get(depth + 1) : root;
            buildPath(issuer, new X509Certificate[] {path.get(depth)});
            checkMaySign(issuer, depth);
        }
        return List.copyOf(path);
    }

    /** Returns the verified path from the leaf up to, but without, the root. */
    private static List<X509Certificate> buildPath(X509Certificate root, X509Certificate[] presented)
            throws CertificateException {
        X509CertSelector leaf = new X509CertSelector();
        leaf.setCertificate(presented[0]);
        try {
            PKIXBuilderParameters parameters = new PKIXBuilderParameters(Set.of(new TrustAnchor(root, null)), leaf);
            parameters.setRevocationEnabled(false); // RevocationList checks the configured lists
            parameters.setPolicyQualifiersRejected(false);
            parameters.setMaxPathLength(MAX_CERTIFICATES);
            parameters.addCertStore(CertStore.getInstance(
                    "Collection", new CollectionCertStoreParameters(issuersUnder(root, presented))));
            return CertPathBuilder.getInstance("PKIX").build(parameters).getCertPath().getCertificates().stream()
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (GeneralSecurityException | RuntimeException noPath) {
            // The unchecked exception comes from two CAs whose URI constraints have no host in common.
            // The builder reports no cause, so look for the most common one.
            for (X509Certificate certificate : presented) {
                checkValidity(certificate);
            }
            throw rejection(
                    presented[0],
                    "has no valid chain to " + root.getSubjectX500Principal()
                            + ": check signatures, key sizes, CA constraints and critical extensions");
        }
    }

    /**
     * Returns the root and the presented CAs that descend from it. The path builder tries every order of certificates
     * with matching names, on the event loop, so it must not see those that any client can create.
     */
    public static List<X509Certificate> issuersUnder(X509Certificate root, X509Certificate[] presented) {
        List<X509Certificate> issuers = new ArrayList<>(List.of(root));
        for (int i = 0; i < issuers.size(); i++) {
            for (X509Certificate candidate : presented) {
                if (candidate.getBasicConstraints() >= 0
                        && !issuers.contains(candidate)
                        && isSignedBy(candidate, issuers.get(i))) {
                    issuers.add(candidate);
                }
            }
        }
        return issuers;
    }

    /** Whether signatures lead from a trusted certificate to the leaf. It checks nothing else, such as dates. */
    public static boolean descendsFrom(X509Certificate root, X509Certificate[] presented) {
        return root.equals(presented[0])
                || issuersUnder(root, presented).stream().anyMatch(ca -> isSignedBy(presented[0], ca));
    }

    public static boolean isSignedBy(X509Certificate certificate, X509Certificate issuer) {
        if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherSigner) {
            return false;
        }
    }

    private static boolean isSignedWithSha1(X509Certificate certificate) {
        if (!certificate.getSigAlgName().equals("RSASSA-PSS")) {
            return certificate.getSigAlgName().startsWith("SHA1");
        }
        RSASSAPSSparams pss = RSASSAPSSparams.getInstance(certificate.getSigAlgParams());
        return pss == null || pss.getHashAlgorithm().getAlgorithm().equals(OIWObjectIdentifiers.idSHA1);
    }

    /** The path builder skips trusted certificates, and ignores malformed extensions that are not critical. */
    private static void checkExtensions(X509Certificate certificate) throws CertificateException {
        if (certificate.hasUnsupportedCriticalExtension()) {
            throw rejection(certificate, "has an unhandled critical extension");
        }
        try {
            SubjectAltNames.alternatives(certificate, SubjectAltNames.IP_ADDRESS);
        } catch (IllegalArgumentException | IllegalStateException malformed) {
            throw rejection(certificate, "has a malformed subjectAltName: " + malformed.getMessage());
        }
    }

    public static void checkValidity(X509Certificate certificate) throws CertificateException {
        Instant now = Instant.now();
        Instant from = certificate.getNotBefore().toInstant();
        Instant until = certificate.getNotAfter().toInstant();
        if (now.isBefore(from) || now.isAfter(until)) {
            throw rejection(certificate, "has expired or is not yet valid: it is valid from " + from + " to " + until);
        }
    }

    private static void checkUsage(X509Certificate certificate, Usage usage) throws CertificateException {
        List<String> allowed = certificate.getExtendedKeyUsage();
        if (allowed != null && !allowed.contains(usage.oid) && !allowed.contains(ANY_USAGE)) {
            throw rejection(certificate, "specifies an incompatible key usage: extendedKeyUsage lacks " + usage.label);
        }
    }

    /** The path builder ignores a root's constraints, and all names of a certificate if it cannot parse one of them. */
    private static void checkNameConstraints(X509Certificate ca, X509Certificate certificate, boolean onlyGoRules)
            throws CertificateException {
        if (certificate.getExtensionValue(SUBJECT_ALT_NAME) == null) {
            return;
        }
        try {
            constraintsOf(ca).check(certificate, onlyGoRules);
        } catch (NameConstraintValidatorException | IllegalArgumentException violation) {
            throw rejection(certificate, "violates the name constraints of its CA: " + violation.getMessage());
        }
    }

    private static CaConstraints constraintsOf(X509Certificate ca) throws CertificateException {
        try {
            return new CaConstraints(ca);
        } catch (IllegalArgumentException malformed) {
            throw rejection(ca, "has malformed name constraints: " + malformed.getMessage());
        }
    }

    private static CertificateException rejection(X509Certificate certificate, String reason) {
        String subject = certificate.getSubjectX500Principal().toString();
        return new CertificateException(
                "x509: certificate " + reason + (subject.isEmpty() ? "" : " (subject " + subject + ")"));
    }
}
