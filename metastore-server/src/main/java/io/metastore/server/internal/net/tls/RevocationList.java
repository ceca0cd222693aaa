package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.Pem;
import io.metastore.internal.tls.TlsFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The certificates that a file revokes. It compares serial numbers alone, whoever issued them, as etcd does. Thread-safe. */
final class RevocationList {
    private record Parsed(ByteBuffer file, Set<BigInteger> serials) {}

    private final @Nullable Path file;
    private volatile Parsed latest = new Parsed(ByteBuffer.allocate(0), Set.of());

    /** @param file null to revoke nothing */
    RevocationList(@Nullable Path file) {
        this.file = file;
    }

    /** Fails if one of the certificates is revoked, or if the list is unreadable. */
    void check(X509Certificate... chain) throws CertificateException {
        try {
            check(read(), chain);
        } catch (IOException unreadable) {
            throw new CertificateException(
                    "cannot check certificate revocation: " + unreadable.getMessage(), unreadable);
        }
    }

    static void check(Set<BigInteger> revoked, X509Certificate[] chain) throws CertificateException {
        for (X509Certificate certificate : chain) {
            if (revoked.contains(certificate.getSerialNumber())) {
                throw new CertificateException(String.format(
                        Locale.ROOT, "transport: certificate serial %x revoked", certificate.getSerialNumber()));
            }
        }
    }

    /** Returns the revoked serial numbers. An unreadable list is an error, and is not treated as empty. */
    Set<BigInteger> read() throws IOException {
        if (file == null) {
            return Set.of();
        }
        byte[] bytes = TlsFiles.bytes(file);
        Parsed known = latest;
        if (known.file.hasRemaining() && known.file.equals(ByteBuffer.wrap(bytes))) {
            return known.serials;
        }
        try {
            Set<? extends X509CRLEntry> entries = Pem.revocationList(bytes).getRevokedCertificates();
            Set<BigInteger> serials = entries == null
                    ? Set.of()
                    : entries.stream().map(X509CRLEntry::getSerialNumber).collect(Collectors.toSet());
            latest = new Parsed(ByteBuffer.wrap(bytes), serials);
            return serials;
        } catch (CRLException | CertificateException malformed) {
            throw new IOException("invalid revocation list: " + file, malformed);
        }
    }
}
