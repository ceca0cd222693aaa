package io.metastore.server.internal.services.grpc.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.metastore.server.internal.base.auth.Session;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.metastore.server.internal.net.transport.GrpcNegotiation;
import java.net.InetAddress;
import java.util.Iterator;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A client's token or connection certificate. {@link Access} resolves them to a user at each check,
 * so repeatedly for a stream.
 */
public final class Credentials {
    /**
     * The token headers of clients and of the gateway (etcd: rpctypes/metadatafields.go).
     */
    static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * Carries the certificate's name in calls made on a client's behalf. Clients cannot forge
     * it: each process generates the header name and never reveals it.
     */
    private static final Metadata.Key<byte[]> CERTIFIED_NAME =
            Metadata.Key.of("metastore-" + UUID.randomUUID() + "-bin", Metadata.BINARY_BYTE_MARSHALLER);

    /** Marks a call that the member makes with its own authority. Clients cannot forge it either. */
    private static final Metadata.Key<String> OF_MEMBER =
            Metadata.Key.of("metastore-" + UUID.randomUUID(), Metadata.ASCII_STRING_MARSHALLER);

    static final Credentials NONE = new Credentials(new Metadata(), Attributes.EMPTY);
    private static final Context.Key<Credentials> CURRENT = Context.keyWithDefault("metastore-credentials", NONE);
    private static final String BEARER = "Bearer ";

    private final Metadata headers;
    private final Attributes connection;
    private final @Nullable Session session;

    private Credentials(Metadata headers, Attributes connection) {
        this(headers, connection, null);
    }

    private Credentials(Metadata headers, Attributes connection, @Nullable Session session) {
        this.session = session;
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

    /** Whether the web console makes the call. */
    static boolean isFromConsole(Context call) {
        Credentials credentials = CURRENT.get(call);
        return CallOrigin.of(credentials.connection, credentials.headers).via().equals(CallOrigin.CONSOLE);
    }

    Credentials withCertifiedName(@Nullable String name) {
        return name == null
                ? this
                : new Credentials(
                        headers,
                        connection.toBuilder()
                                .set(GrpcNegotiation.CERTIFIED_NAME, name)
                                .build(),
                        session);
    }

    Credentials with(@Nullable Session ofToken) {
        return new Credentials(headers, connection, ofToken);
    }

    /** The session of the token with which a stream opened; null for other calls. */
    @Nullable
    Session session() {
        return session;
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
        byte[] certifiedName = headers.get(CERTIFIED_NAME);
        if (certifiedName == null) {
            return connection;
        }
        return Attributes.newBuilder()
                .set(GrpcNegotiation.CERTIFIED_NAME, new String(certifiedName, UTF_8))
                .build();
    }

    /**
     * The client's address, also for gateway calls; null for a non-network client.
     */
    @Nullable
    InetAddress address() {
        return CallOrigin.of(connection, headers).ip();
    }

    /** Headers for an in-process call that runs as root. Its response must not reach a client. */
    public static Metadata ofMember() {
        Metadata headers = new Metadata();
        headers.put(OF_MEMBER, "true");
        return headers;
    }

    boolean isOfMember() {
        return headers.containsKey(OF_MEMBER);
    }

    /**
     * Headers for a call that a service makes on the client's behalf.
     */
    public Metadata forwarded() {
        Metadata forwarded = new Metadata();
        String token = token();
        if (token != null) {
            forwarded.put(TOKEN, token);
        }
        String certifiedName = Access.certifiedName(connection());
        if (certifiedName != null) {
            forwarded.put(CERTIFIED_NAME, certifiedName.getBytes(UTF_8));
        }
        return forwarded;
    }
}
