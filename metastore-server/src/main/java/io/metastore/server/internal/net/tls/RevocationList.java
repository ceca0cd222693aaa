package io.metastore.server.internal.net.tls;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.metastore.internal.tls.ChainVerifier;
import io.metastore.internal.tls.ChainVerifier.Usage;
import io.metastore.internal.tls.Pem;
import io.metastore.internal.tls.TlsFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The revocation lists of one file. Each revokes only certificates of its own issuer. The operator vouches for the file, so a
 * list applies even if it has expired, or if its signer is unknown. Thread-safe.
 *
 * <p>A revoked CA takes the certificates below it along, even those in the CA file. Only a valid path without a revoked
 * certificate, as through a cross-signed CA, keeps them trusted.
 */
final class RevocationList {
    /** A parsed list is large, and both directions read the same file. */
    private static final Interner<X509CRL> SHARED = Interners.newWeakInterner();

    /** One version of the file. */
    record Parsed(ByteBuffer file, List<X509CRL> lists) {
        static final Parsed NONE = new Parsed(ByteBuffer.allocate(0), List.of());
    }

    private final @Nullable Path file;
    private final Usage usage;
    private final boolean spiffeRules;
    private volatile Parsed latest = Parsed.NONE;

    /**
     * @param file null to revoke nothing
     * @param usage like {@code spiffeRules}, as the handshake verifies a chain
     */
    RevocationList(@Nullable Path file, Usage usage, boolean spiffeRules) {
        this.file = file;
        this.usage = usage;
        this.spiffeRules = spiffeRules;
    }

    /** Fails if the chain, which these CAs have verified, is revoked, or if the file is unreadable. */
    void check(X509Certificate[] chain, List<X509Certificate> cas) throws CertificateException {
        try {
            check(read().lists(), chain, cas);
        } catch (IOException unreadable) {
            throw new CertificateException(
                    "cannot check certificate revocation: " + unreadable.getMessage(), unreadable);
        }
    }

    void check(List<X509CRL> lists, X509Certificate[] chain, List<X509Certificate> cas) throws CertificateException {
        List<X509Certificate> known =
                Stream.concat(Stream.of(chain), cas.stream()).distinct().toList();
        List<X509Certificate> revoked = known.stream()
                .filter(each ->
                        lists.stream().anyMatch(list -> revokes(list, each, known)) && isUnder(chain[0], each, known))
                .toList();
        if (!revoked.isEmpty() && (revoked.contains(chain[0]) || !verifiesWithout(revoked, known, cas))) {
            X509Certificate first = revoked.getFirst();
            throw new CertificateException("transport: certificate serial %s revoked (subject %s, issuer %s)"
                    .formatted(
                            first.getSerialNumber().toString(16),
                            first.getSubjectX500Principal(),
                            first.getIssuerX500Principal()));
        }
    }

    /**
     * The CA that has signed a list is its issuer, because two CAs can share a name, and tools can reorder the attributes of one.
     * Only if that CA is unknown do the names decide.
     */
    private static boolean revokes(X509CRL list, X509Certificate certificate, List<X509Certificate> known) {
        if (list.getRevokedCertificate(certificate.getSerialNumber()) == null) {
            return list.isRevoked(certificate); // an indirect list has entries of other issuers
        }
        List<X509Certificate> signers =
                known.stream().filter(ca -> hasSigned(ca, list)).toList();
        return signers.isEmpty()
                ? list.isRevoked(certificate)
                : signers.stream().anyMatch(ca -> ChainVerifier.isSignedBy(certificate, ca));
    }

    private static boolean hasSigned(X509Certificate ca, X509CRL list) {
        try {
            list.verify(ca.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherSigner) {
            return false;
        }
    }

    /** @param known the leaf, and then the presented and the trusted CAs */
    private boolean verifiesWithout(
            List<X509Certificate> revoked, List<X509Certificate> known, List<X509Certificate> cas) {
        // A root's key may have a cross-certificate too, but the root does not depend on that.
        ChainVerifier verifier = new ChainVerifier(cas.stream()
                .filter(ca -> ChainVerifier.isSignedBy(ca, ca)
                        ? !revoked.contains(ca)
                        : revoked.stream().noneMatch(above -> isUnder(ca, above, known)))
                .toArray(X509Certificate[]::new));
        X509Certificate[] remaining = known.stream()
                .filter(each -> !revoked.contains(each) && isUnder(known.getFirst(), each, known))
                .toArray(X509Certificate[]::new);
        try {
            (spiffeRules ? verifier.withSpiffeRules() : verifier).verify(remaining, usage);
            return true;
        } catch (CertificateException noPath) {
            return false;
        }
    }

    /** Whether the certificate is this CA, or descends from it through the known ones. */
    private static boolean isUnder(X509Certificate certificate, X509Certificate ca, List<X509Certificate> known) {
        return ChainVerifier.descendsFrom(
                ca, Stream.concat(Stream.of(certificate), known.stream()).toArray(X509Certificate[]::new));
    }

    /** An unreadable file is an error, and is not treated as empty. */
    Parsed read() throws IOException {
        if (file == null) {
            return Parsed.NONE;
        }
        ByteBuffer bytes = ByteBuffer.wrap(TlsFiles.bytes(file));
        Parsed parsed = latest;
        if (parsed.lists.isEmpty() || !parsed.file.equals(bytes)) {
            try {
                parsed = new Parsed(
                        bytes,
                        Pem.revocationLists(bytes.array()).stream()
                                .map(SHARED::intern)
                                .toList());
            } catch (CRLException | CertificateException malformed) {
                throw new IOException("invalid revocation list: " + file + ": " + malformed.getMessage(), malformed);
            }
            latest = parsed;
        }
        return parsed;
    }
}
