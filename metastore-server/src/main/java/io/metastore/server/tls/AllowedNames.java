package io.metastore.server.tls;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.jspecify.annotations.Nullable;

/**
 * The names that a certificate may have (etcd: client/pkg/transport/listener.go, baseConfig).
 *
 * @param hosts host names or addresses; the certificate must be valid for one of them, unless there are none
 * @param commonNames likewise for its common name
 */
public record AllowedNames(List<String> hosts, List<String> commonNames) {
    /** Accepts any name. */
    static final AllowedNames ANY = new AllowedNames(List.of(), List.of());

    static final int DNS_NAME = 2;
    static final int IP_ADDRESS = 7;

    public AllowedNames {
        hosts = List.copyOf(hosts);
        commonNames = List.copyOf(commonNames);
    }

    void check(X509Certificate leaf) throws CertificateException {
        boolean hostAllowed = hosts.isEmpty() || hosts.stream().anyMatch(name -> isFor(leaf, name));
        String commonName = commonNames.isEmpty() ? null : commonName(leaf);
        boolean commonNameAllowed = commonNames.isEmpty() || (commonName != null && commonNames.contains(commonName));
        if (!hostAllowed || !commonNameAllowed) {
            throw new CertificateException("client certificate authentication failed");
        }
    }

    /** Whether the certificate is for this host name or address; its common name does not count (Go: VerifyHostname). */
    static boolean isFor(X509Certificate certificate, String name) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(name);
        if (address == null) {
            return alternatives(certificate, DNS_NAME).stream().anyMatch(pattern -> matches(pattern, name));
        }
        return alternatives(certificate, IP_ADDRESS).stream()
                .map(NetUtil::createInetAddressFromIpAddressString)
                .anyMatch(address::equals);
    }

    /**
     * Returns the certificate's host names or addresses. The JDK's parser returns none at all if it rejects one entry
     * that Go accepts, such as a URI without a scheme. {@link ChainVerifier} rejects a malformed extension.
     */
    static List<String> alternatives(X509Certificate certificate, int kind) {
        byte[] extension = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
        if (extension == null) {
            return List.of();
        }
        GeneralNames names =
                GeneralNames.getInstance(ASN1OctetString.getInstance(extension).getOctets());
        return Stream.of(names.getNames())
                .filter(name -> name.getTagNo() == kind)
                .map(name ->
                        kind == IP_ADDRESS ? addressIn(name) : name.getName().toString())
                .toList();
    }

    private static String addressIn(GeneralName name) {
        try {
            return InetAddress.getByAddress(
                            ASN1OctetString.getInstance(name.getName()).getOctets())
                    .getHostAddress();
        } catch (UnknownHostException wrongLength) {
            throw new IllegalArgumentException("an IP address must have 4 or 16 bytes", wrongLength);
        }
    }

    /** A wildcard matches the whole first label. */
    private static boolean matches(String pattern, String name) {
        String wanted = name.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        String certified = pattern.toLowerCase(Locale.ROOT);
        if (!certified.startsWith("*.")) {
            return certified.equals(wanted) || pattern.equalsIgnoreCase(name);
        }
        int dot = wanted.indexOf('.');
        return dot > 0 && wanted.substring(dot).equals(certified.substring(1));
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
