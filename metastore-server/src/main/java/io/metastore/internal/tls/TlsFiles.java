package io.metastore.internal.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a TLS context's files. They are compared by content, because a change may keep
 * the timestamp.
 * <p>Reading them takes tens of microseconds; a handshake takes several hundred.
 */
public final class TlsFiles {
    private final byte[] certificate;
    private final byte[] key;
    private final byte @Nullable [] trustedCa;

    private TlsFiles(byte[] certificate, byte[] key, byte @Nullable [] trustedCa) {
        this.certificate = certificate;
        this.key = key;
        this.trustedCa = trustedCa;
    }

    /** A file is null if it is not configured. */
    public static TlsFiles read(@Nullable Path certificate, @Nullable Path key, @Nullable Path trustedCa)
            throws IOException {
        return new TlsFiles(bytesOrNone(certificate), bytesOrNone(key), trustedCa == null ? null : bytes(trustedCa));
    }

    private static byte[] bytesOrNone(@Nullable Path file) throws IOException {
        return file == null ? new byte[0] : bytes(file);
    }

    public static byte[] bytes(Path file) throws IOException {
        return CredentialFiles.read(file);
    }

    public byte[] certificate() {
        return certificate;
    }

    public byte[] key() {
        return key;
    }

    /** Returns the CAs of the file, or the default CAs if none is configured. An empty file is an error. */
    public X509Certificate[] trustedCas() throws GeneralSecurityException {
        return trustedCa == null ? DefaultCas.get() : Pem.certificates(trustedCa);
    }

    boolean sameAs(TlsFiles other) {
        return Arrays.equals(certificate, other.certificate)
                && Arrays.equals(key, other.key)
                && Arrays.equals(trustedCa, other.trustedCa);
    }
}
