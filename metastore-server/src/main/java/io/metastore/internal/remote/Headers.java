package io.metastore.internal.remote;

import io.grpc.Metadata;

/** The gRPC headers that clients and members exchange. */
public final class Headers {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    /** The ID of the cluster's history, which a member sends in the response headers of a watch stream. */
    public static final Metadata.Key<String> HISTORY =
            Metadata.Key.of("metastore-history", Metadata.ASCII_STRING_MARSHALLER);

    private Headers() {}

    /** With {@code requiresLeader}, a member without a leader rejects the call or closes the stream, instead of staying silent. */
    public static Metadata of(String token, boolean requiresLeader) {
        Metadata headers = new Metadata();
        if (!token.equals(Login.NO_TOKEN)) {
            headers.put(TOKEN, token);
        }
        if (requiresLeader) {
            headers.put(REQUIRE_LEADER, "true");
        }
        return headers;
    }
}
