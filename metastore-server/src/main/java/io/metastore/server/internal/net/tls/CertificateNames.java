package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.SubjectAltNames;
import io.metastore.server.config.value.AllowedNames;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/** Reads the names in a certificate, and compares them with the allowed ones (etcd: client/pkg/transport/listener.go). */
final class CertificateNames {
    private CertificateNames() {}

    /** A certificate passes by either its URI or its names, so that a cluster can move from one kind to the other. */
    static void check(AllowedNames allowed, X509Certificate leaf) throws CertificateException {
        if (hasAllowedUri(allowed, leaf)) {
            return;
        }
        boolean onlyUrisAllowed = !allowed.uris().isEmpty()
                && allowed.hosts().isEmpty()
                && allowed.commonNames().isEmpty();
        if (onlyUrisAllowed || !hasAllowedNames(allowed, leaf)) {
            String failure = "client certificate authentication failed";
            throw allowed.uris().isEmpty()
                    ? SubjectAltNames.withUris(new CertificateException(failure), leaf)
                    : new CertificateException(
                            failure + ": none of its URIs is allowed: " + SubjectAltNames.printable(uris(leaf)));
        }
    }

    static boolean hasAllowedUri(AllowedNames allowed, X509Certificate leaf) {
        return !allowed.uris().isEmpty() && uris(leaf).stream().anyMatch(allowed.uris()::contains);
    }

    private static boolean hasAllowedNames(AllowedNames allowed, X509Certificate leaf) throws CertificateException {
        List<String> hosts = allowed.hosts();
        List<String> commonNames = allowed.commonNames();
        boolean hostAllowed = hosts.isEmpty() || hosts.stream().anyMatch(name -> SubjectAltNames.isFor(leaf, name));
        String commonName = commonNames.isEmpty() ? null : commonName(leaf);
        return hostAllowed && (commonNames.isEmpty() || (commonName != null && commonNames.contains(commonName)));
    }

    /** Returns the certificate's only URI; null if it has none or several. Without a scheme, a "URI" could be root. */
    static @Nullable String soleUri(X509Certificate leaf) {
        List<String> uris = uris(leaf);
        return uris.size() == 1 && SubjectAltNames.hasScheme(uris.get(0)) ? uris.get(0) : null;
    }

    /** Describes a certificate that names no user, by its common name or else its URIs; null if it has neither. */
    static @Nullable String describe(X509Certificate leaf) throws CertificateException {
        String commonName = commonName(leaf);
        return commonName != null || uris(leaf).isEmpty() ? commonName : SubjectAltNames.printable(uris(leaf));
    }

    /**
     * Describes a certificate that names no user on a port that knows clients by their URIs. Any CA can choose a common name, or a
     * URI without a scheme, that reads like another client's name, so these are marked. Returns null if it has no name.
     */
    static @Nullable String describeByUri(X509Certificate leaf) throws CertificateException {
        List<String> uris = uris(leaf);
        if (uris.isEmpty()) {
            String commonName = commonName(leaf);
            return commonName == null ? null : "CN=" + commonName;
        }
        return (SubjectAltNames.hasScheme(uris.get(0)) ? "" : "URI=") + SubjectAltNames.printable(uris);
    }

    private static List<String> uris(X509Certificate leaf) {
        return SubjectAltNames.alternatives(leaf, SubjectAltNames.URI);
    }

    /** Returns the subject's last common name, as Go does; null if there is none. */
    static @Nullable String commonName(X509Certificate certificate) throws CertificateException {
        try {
            String name = null;
            // Iterates in certificate order. The last common name wins, as in Go.
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN")) {
                    name = part.getValue().toString();
                }
            }
            return name == null || name.isEmpty() ? null : name;
        } catch (InvalidNameException malformed) {
            throw new CertificateException("malformed subject", malformed);
        }
    }
}
