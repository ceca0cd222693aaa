package io.metastore.server.internal.net.peer;

import io.metastore.api.EtcdError;
import io.metastore.api.peer.PeerFailure;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A failed peer RPC. Carries no stack trace. */
public final class PeerException extends Exception {
    private static final long serialVersionUID = 1L;

    /** Whether the request can have taken effect. */
    public enum Kind {
        /** No effect: the request was not sent. */
        NOT_SENT,
        /** No effect: the peer is not the leader. */
        NOT_LEADER,
        /** No effect: too many requests are in flight. */
        BUSY,
        /** No effect; the message is the name of an {@link io.metastore.api.EtcdError}. */
        ETCD_ERROR,
        /** The request may have taken effect, or may do so later. */
        UNKNOWN
    }

    private final Kind kind;

    public PeerException(Kind kind, String message) {
        super(message, null, false, false);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /** The corresponding etcd error; null if there is none or this release does not know it. */
    public @Nullable EtcdError etcdError() {
        if (kind != Kind.ETCD_ERROR) {
            return null;
        }
        return Arrays.stream(EtcdError.values())
                .filter(error -> error.name().equals(getMessage()))
                .findFirst()
                .orElse(null);
    }

    static PeerException of(PeerFailure failure) {
        return new PeerException(
                switch (failure.getKind()) {
                    case NOT_LEADER -> Kind.NOT_LEADER;
                    case BUSY -> Kind.BUSY;
                    case ETCD_ERROR -> Kind.ETCD_ERROR;
                    case UNKNOWN, UNRECOGNIZED -> Kind.UNKNOWN;
                },
                failure.getMessage());
    }

    PeerFailure toProto() {
        PeerFailure.Kind wireKind = switch (kind) {
            case NOT_LEADER -> PeerFailure.Kind.NOT_LEADER;
            case BUSY -> PeerFailure.Kind.BUSY;
            case ETCD_ERROR -> PeerFailure.Kind.ETCD_ERROR;
            case NOT_SENT, UNKNOWN -> PeerFailure.Kind.UNKNOWN;
        };
        return PeerFailure.newBuilder()
                .setKind(wireKind)
                .setMessage(String.valueOf(getMessage()))
                .build();
    }
}
