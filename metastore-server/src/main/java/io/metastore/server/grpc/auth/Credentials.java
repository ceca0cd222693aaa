package io.metastore.server.grpc.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.metastore.server.audit.Origin;
import io.metastore.server.transport.GrpcNegotiation;
import java.net.InetAddress;
import java.util.Iterator;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a client identifies itself with: a token sent with its call, or the certificate of its connection. {@link Access}
 * finds the user behind them each time it matters, in a stream again and again.
 */
public final class Credentials {
    /** Where clients put their token, and where the gateway does (etcd: rpctypes/metadatafields.go). */
    static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * The common name in the certificate of a client that a service calls others for. No client can say it itself: the
     * name of this header is made up by each process, and sent to nobody.
     */
    private static final Metadata.Key<byte[]> COMMON_NAME =
            Metadata.Key.of("metastore-" + UUID.randomUUID() + "-bin", Metadata.BINARY_BYTE_MARSHALLER);

    static final Credentials NONE = new Credentials(new Metadata(), Attributes.EMPTY);
    private static final Context.Key<Credentials> CURRENT = Context.keyWithDefault("metastore-credentials", NONE);
    private static final String BEARER = "Bearer ";

    private final Metadata headers;
    private final Attributes connection;

    private Credentials(Metadata headers, Attributes connection) {
        this.headers = headers;
        this.connection = connection;
    }

    public static Credentials of(ServerCall<?, ?> call, Metadata headers) {
        return new Credentials(headers, call.getAttributes());
    }

    /** The credentials in the {@code Authorization} header of an HTTP request. */
    static Credentials ofAuthorization(@Nullable String header) {
        Metadata headers = new Metadata();
        if (header != null) {
            headers.put(AUTHORIZATION, header);
        }
        return new Credentials(headers, Attributes.EMPTY);
    }

    /** The credentials of the call that this thread is handling; none if {@link AccessCheck} did not need them. */
    public static Credentials current() {
        return CURRENT.get();
    }

    Context asCurrent() {
        return Context.current().withValue(CURRENT, this);
    }

    /** Null if there is none. */
    public @Nullable String token() {
        String token = first(TOKEN);
        if (token == null) {
            token = first(AUTHORIZATION);
        }
        return token != null && token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
    }

    private @Nullable String first(Metadata.Key<String> key) {
        Iterable<String> all = headers.getAll(key);
        Iterator<String> each = all == null ? null : all.iterator();
        return each != null && each.hasNext() ? each.next() : null;
    }

    /** The attributes of the connection, with the client's verified certificate if it has one. */
    public Attributes connection() {
        byte[] commonName = headers.get(COMMON_NAME);
        if (commonName == null) {
            return connection;
        }
        return Attributes.newBuilder()
                .set(GrpcNegotiation.COMMON_NAME, new String(commonName, UTF_8))
                .build();
    }

    /** The client's address, also behind the gateway; null for one who comes by no network. */
    @Nullable
    InetAddress address() {
        return Origin.of(connection, headers).ip();
    }

    /** Headers for a call that a service makes in the client's name. */
    public Metadata forwarded() {
        Metadata forwarded = new Metadata();
        String token = token();
        if (token != null) {
            forwarded.put(TOKEN, token);
        }
        String commonName = Access.commonName(connection());
        if (commonName != null) {
            forwarded.put(COMMON_NAME, commonName.getBytes(UTF_8));
        }
        return forwarded;
    }
}
