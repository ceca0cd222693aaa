package io.metastore.server.config.value;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The TLS configuration of client or peer ports (etcd: client/pkg/transport/listener.go, TLSInfo).
 * @param server the server certificate; null if there is none
 * @param client the certificate for outbound connections; null to use the server certificate
 * @param selfSigned used if {@code server} is null; null if auto TLS is disabled
 * @param trustedCa PEM file of the CAs for client certificates; setting it makes client
 * certificates mandatory
 * @param clientCertAuth requires a client certificate and uses its common name as the user
 * @param crl certificate revocation list, DER or PEM
 * @param allowed the names allowed in client certificates
 * @param verifiesAddresses whether a client certificate must match the remote address
 * @param cipherSuites TLS 1.2 suites as named in {@link CipherSuites}; empty for the library's
 * defaults
 * @param versions JDK protocol names, such as TLSv1.3
 * @param uriAsUser whether a client certificate names its user by its URI instead of its common name
 */
public record TlsConfig(
        @Nullable CertificateFiles server,
        @Nullable CertificateFiles client,
        @Nullable SelfSigned selfSigned,
        @Nullable Path trustedCa,
        boolean clientCertAuth,
        @Nullable Path crl,
        AllowedNames allowed,
        boolean verifiesAddresses,
        List<String> cipherSuites,
        List<String> versions,
        boolean uriAsUser) {

    /**
     * No certificates: plaintext only.
     */
    public static final TlsConfig NONE = verifyingNobody(null, List.of(), List.of());

    public TlsConfig {
        cipherSuites = List.copyOf(cipherSuites);
        versions = List.copyOf(versions);
    }

    /**
     * A configuration with a self-signed certificate and no verification.
     */
    public static TlsConfig verifyingNobody(
            @Nullable SelfSigned selfSigned, List<String> cipherSuites, List<String> versions) {
        return new TlsConfig(
                null, null, selfSigned, null, false, null, AllowedNames.ANY, false, cipherSuites, versions, false);
    }

    /**
     * Whether a configured or self-signed server certificate exists.
     */
    public boolean hasServerCertificate() {
        return server != null || selfSigned != null;
    }

    /** Whether auto TLS is in use, so that remote certificates cannot be verified. */
    public boolean isSelfSigned() {
        return server == null && selfSigned != null;
    }

    /** Whether every client must present a trusted certificate. */
    public boolean requiresClientCertificate() {
        return clientCertAuth || trustedCa != null;
    }
}
