package io.metastore.internal.tls;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The PEM files of a client.
 *
 * @param trustedCa null for the {@link DefaultCas}
 * @param certificate null, like {@code key}, to present no certificate
 * @param verifiesServer false to accept any server
 */
public record ClientFiles(
        @Nullable Path trustedCa,
        @Nullable Path certificate,
        @Nullable Path key,
        boolean verifiesServer) {

    /** Reads the files, and throws {@link IllegalArgumentException} if they are unusable. */
    public ReloadedContext<SslContext> load(Supplier<SslContextBuilder> builders) {
        try {
            return new ReloadedContext<>(
                    certificate, key, verifiesServer ? trustedCa : null, files -> configure(builders.get(), files)
                            .build());
        } catch (IOException unusable) {
            throw new IllegalArgumentException(unusable.getMessage(), unusable);
        }
    }

    private SslContextBuilder configure(SslContextBuilder builder, TlsFiles files) throws GeneralSecurityException {
        if (certificate != null) {
            X509Certificate[] chain = Pem.certificates(files.certificate());
            builder.keyManager(Pem.privateKeyOf(files.key(), chain[0].getPublicKey()), chain);
        }
        if (!verifiesServer) {
            return builder.trustManager(MemberTrustManager.unverified());
        }
        // An embedding program's default trust manager may do more than list CAs, such as check revocation.
        boolean usesJvmDefault = trustedCa == null && DefaultCas.isEmbedded();
        return usesJvmDefault ? builder : builder.trustManager(MemberTrustManager.forJavaClient(files.trustedCas()));
    }
}
