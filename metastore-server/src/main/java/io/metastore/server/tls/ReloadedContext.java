package io.metastore.server.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TLS context that is rebuilt when its files change. If the new files are unusable (say, the
 * certificate was replaced but not yet its key), it keeps the previous context and warns once.
 * <p>Thread-safe.
 */
final class ReloadedContext {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadedContext.class);

    /** Builds the contexts from the files' contents. */
    interface ContextFactory {
        Contexts create(TlsFiles files) throws GeneralSecurityException, SSLException;
    }

    private final @Nullable Path certificate;
    private final @Nullable Path key;
    private final @Nullable Path trustedCa;
    private final ContextFactory factory;
    private volatile Loaded loaded;
    // The unusable files for which a warning was already logged. Guarded by this.
    private @Nullable TlsFiles refused;
    private boolean unreadable;

    private record Loaded(TlsFiles files, Contexts context) {}

    /**
     * Reads the files. A null file counts as empty.
     *
     * @throws IOException if the files are unusable, with a message for the operator
     */
    ReloadedContext(@Nullable CertificateFiles certificateFiles, @Nullable Path trustedCa, ContextFactory factory)
            throws IOException {
        this.certificate = certificateFiles == null ? null : certificateFiles.certificate();
        this.key = certificateFiles == null ? null : certificateFiles.key();
        this.trustedCa = trustedCa;
        this.factory = factory;
        TlsFiles files;
        try {
            files = TlsFiles.read(certificate, key, trustedCa);
        } catch (IOException unreadable) {
            throw new IOException("TLS files cannot be read: " + unreadable, unreadable);
        }
        try {
            this.loaded = new Loaded(files, factory.create(files));
        } catch (GeneralSecurityException | SSLException | IllegalArgumentException unusable) {
            throw new IOException(
                    "TLS files %s cannot be used: %s".formatted(paths(), unusable.getMessage()), unusable);
        }
    }

    private String paths() {
        return Stream.of(certificate, key, trustedCa)
                .filter(Objects::nonNull)
                .map(String::valueOf)
                .collect(Collectors.joining(", "));
    }

    /** Returns the contexts for the current files. */
    Contexts current() {
        Loaded now = loaded;
        try {
            TlsFiles files = TlsFiles.read(certificate, key, trustedCa);
            return files.sameAs(now.files) ? now.context : reloaded(files);
        } catch (IOException gone) {
            warnOfUnreadable(gone);
            return now.context;
        }
    }

    private synchronized Contexts reloaded(TlsFiles files) {
        unreadable = false;
        if (files.sameAs(loaded.files) || (refused != null && files.sameAs(refused))) {
            return loaded.context;
        }
        try {
            loaded = new Loaded(files, factory.create(files));
            refused = null;
            LOG.info("TLS files changed: new connections use them cert-file={}", certificate);
        } catch (GeneralSecurityException | SSLException | IllegalArgumentException unusable) {
            refused = files;
            LOG.warn(
                    "TLS files changed and cannot be used: new connections use the previous ones "
                            + "cert-file={} error={}",
                    certificate,
                    unusable.getMessage());
        }
        return loaded.context;
    }

    private synchronized void warnOfUnreadable(IOException gone) {
        if (!unreadable) {
            unreadable = true;
            LOG.warn("TLS files cannot be read: new connections use the previous ones error={}", gone.toString());
        }
    }
}
