package io.metastore.internal.tls;

import java.io.IOException;
import java.nio.file.Files;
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
public final class ReloadedContext<T> {
    private static final Logger LOG = LoggerFactory.getLogger(ReloadedContext.class);

    /** Builds the context from the files' contents. */
    public interface ContextFactory<T> {
        T create(TlsFiles files) throws GeneralSecurityException, SSLException;
    }

    private final @Nullable Path certificate;
    private final @Nullable Path key;
    private final @Nullable Path trustedCa;
    private final ContextFactory<T> factory;
    /** A pipe, as from a shell's process substitution, can be read only once. */
    private final boolean hasPipe;

    private volatile Loaded<T> loaded;
    // The unusable files for which a warning was already logged. Guarded by this.
    private @Nullable TlsFiles refused;
    private boolean unreadable;

    private record Loaded<T>(TlsFiles files, T context) {}

    /**
     * Reads the files. A file is null if it is not configured.
     *
     * @throws IOException if the files are unusable, with a message for the operator
     */
    public ReloadedContext(
            @Nullable Path certificate, @Nullable Path key, @Nullable Path trustedCa, ContextFactory<T> factory)
            throws IOException {
        this.certificate = certificate;
        this.key = key;
        this.trustedCa = trustedCa;
        this.factory = factory;
        this.hasPipe =
                Stream.of(certificate, key, trustedCa).anyMatch(file -> file != null && !Files.isRegularFile(file));
        TlsFiles files;
        try {
            files = TlsFiles.read(certificate, key, trustedCa);
        } catch (IOException unreadable) {
            throw new IOException("TLS files cannot be read: " + unreadable, unreadable);
        }
        try {
            this.loaded = new Loaded<>(files, factory.create(files));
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

    /** Returns the context for the current files. */
    public T current() {
        Loaded<T> now = loaded;
        if (hasPipe) {
            return now.context;
        }
        try {
            TlsFiles files = TlsFiles.read(certificate, key, trustedCa);
            return files.sameAs(now.files) ? now.context : reloaded(files);
        } catch (IOException gone) {
            warnOfUnreadable(gone);
            return now.context;
        }
    }

    private synchronized T reloaded(TlsFiles files) {
        unreadable = false;
        if (files.sameAs(loaded.files) || (refused != null && files.sameAs(refused))) {
            return loaded.context;
        }
        try {
            loaded = new Loaded<>(files, factory.create(files));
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
