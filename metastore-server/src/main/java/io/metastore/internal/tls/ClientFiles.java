package io.metastore.internal.tls;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The PEM files of a client.
 *
 * @param trustedCa null for the {@link DefaultCas}
 * @param certificate null, like {@code key}, to present no certificate
 * @param verifiesServer false to accept any server
 * @param serverUris the server must have one of these URIs instead of its host; empty to verify the host
 */
public record ClientFiles(
        @Nullable Path trustedCa,
        @Nullable Path certificate,
        @Nullable Path key,
        boolean verifiesServer,
        List<String> serverUris) {

    /** Reads the files, and throws {@link IllegalArgumentException} if they are unusable. */
    public ReloadedContext<SslContext> load(Supplier<SslContextBuilder> builders) {
        try {
            return new ReloadedContext<>(
                    certificate,
                    key,
                    verifiesServer ? trustedCa : null,
                    files -> configure(builders.get(), files).build());
        } catch (IOException unusable) {
            throw new IllegalArgumentException(unusable.getMessage(), unusable);
        }
    }

    private SslContextBuilder configure(SslContextBuilder builder, TlsFiles files) throws GeneralSecurityException {
        if (certificate != null) {
            builder.keyManager(PresentedChain.of(files));
        }
        if (!verifiesServer) {
            return builder.trustManager(MemberTrustManager.unverified());
        }
        if (!serverUris.isEmpty()) {
            // A resumed session verifies no certificate, and a workload's expires within minutes.
            builder.sessionTimeout(1);
            return builder.trustManager(MemberTrustManager.forServerUris(files.trustedCas(), serverUris));
        }
        // An embedding program's default trust manager may do more than list CAs, such as check revocation.
        boolean usesJvmDefault = trustedCa == null && DefaultCas.isEmbedded();
        return usesJvmDefault ? builder : builder.trustManager(MemberTrustManager.forJavaClient(files.trustedCas()));
    }
}
