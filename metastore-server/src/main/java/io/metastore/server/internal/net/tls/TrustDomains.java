package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.Spiffe;
import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.TlsConfig;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The SPIFFE trust domains in one version of a port's TLS files.
 *
 * @param own that of the member's certificate; null if it has no SPIFFE ID
 * @param named those that the trusted CAs name
 * @param federated whether a CA names a domain, and the CAs and the member do not all belong to that one
 */
record TrustDomains(@Nullable String own, Set<String> named, boolean federated) {
    static TrustDomains of(X509Certificate certificate, X509Certificate[] trusted) {
        String own = Spiffe.trustDomainOf(certificate);
        Set<String> named = Spiffe.trustDomainsOf(List.of(trusted));
        boolean single = named.size() == 1
                && (own == null || named.contains(own))
                && Stream.of(trusted).allMatch(ca -> Spiffe.trustDomainOf(ca) != null);
        return new TrustDomains(own, named, !named.isEmpty() && !single);
    }

    /** Whether the port identifies anyone by a URI. SPIFFE's rules apply only then, because etcd ignores URIs. */
    static boolean applyTo(TlsConfig config) {
        return config.uriAsUser() || !config.allowed().uris().isEmpty();
    }

    /** Whether the leaf has a SPIFFE ID of another domain than the member's. That domain's CA vouches for the ID, but not for a common name. */
    boolean isForeign(X509Certificate leaf) {
        String domain = Spiffe.trustDomainOf(leaf);
        return domain != null && !domain.equals(own) && (federated || own != null);
    }

    /** Whether a federated CA could pass a check of this port by a name that belongs to no trust domain. */
    boolean leaveNamesUnprotected(TlsConfig config) {
        AllowedNames allowed = config.allowed();
        return federated
                && (!applyTo(config)
                        || allowed.uris().isEmpty()
                        || !allowed.hosts().isEmpty()
                        || !allowed.commonNames().isEmpty()
                        || !allowed.uris().stream().allMatch(Spiffe::hasScheme));
    }
}
