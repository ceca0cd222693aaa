package io.metastore.bench.client;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
import java.net.URI;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** The client URLs of a cluster, and the credentials for it. */
public record Connection(
        List<URI> members,
        @Nullable JdkSslContext tls,
        @Nullable Login login) {

    /** A user of etcd's auth. */
    public record Login(String user, String password) {
        @Override
        public String toString() {
            return user;
        }
    }

    public static Connection plaintext(List<URI> members) {
        return new Connection(members, null, null);
    }

    /** Reads PEM files. Without a CA, it trusts those of the JDK. gRPC and the HTTP client can share the result. */
    public static JdkSslContext tls(@Nullable File ca, @Nullable File certificate, @Nullable File key)
            throws SSLException {
        return (JdkSslContext) GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                .trustManager(ca)
                .keyManager(certificate, key)
                .build();
    }
}
