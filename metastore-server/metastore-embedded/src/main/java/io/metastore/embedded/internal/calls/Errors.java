package io.metastore.embedded.internal.calls;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.RejectedException;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Idempotence;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Classifies failures. Only errors that prove that a request was not applied count as rejections. */
public final class Errors {
    /**
     * The texts of grpc-go, grpc-java and nginx for an oversized request; this client accepts responses of any size. The last
     * is MetaStore's for an oversized response, which it finds before it proposes a write.
     */
    private static final Pattern TOO_LARGE = Pattern.compile(
            "grpc: received message larger than max|gRPC message exceeds maximum size|HTTP status code 413"
                    + "|grpc: trying to send message larger than max .*; read in pages");

    private static final String MAY_BE_APPLIED = "; the write may have been applied and was not repeated";

    private Errors() {}

    /** Converts the failure of a stream, or of any other call that changes nothing. */
    public static MetaStoreException ofRead(CallException failure) {
        return of(failure, RangeRequest.getDefaultInstance());
    }

    public static MetaStoreException of(CallException failure, Object request) {
        String message = String.valueOf(failure.getMessage());
        // etcd's gRPC proxy has its own limit. Only the size tells this error from that for an oversized response.
        if (request instanceof MessageLite sent
                && message.startsWith("trying to send message larger than max (" + sent.getSerializedSize() + " ")) {
            return new RejectedException(Reason.INVALID_REQUEST, message);
        }
        Reason rejection = rejection(failure);
        if (rejection != null) {
            return new RejectedException(rejection, message);
        }
        return new OutcomeUnknownException(
                failure.isTransient() ? Reason.UNAVAILABLE : Reason.OTHER,
                Idempotence.holdsFor(request) ? message : message + MAY_BE_APPLIED,
                failure.getCause());
    }

    /** Converts the reason that the member gives for cancelling a watch. */
    public static CallException ofCancellation(WatchResponse cancelled) {
        String message = cancelled.getCancelReason().replaceFirst("^rpc error: .* desc = ", "");
        // etcd's gRPC proxy reports the failures of its own connection like this, or without a reason.
        boolean isTransient = message.isEmpty() || cancelled.getCancelReason().contains("code = Unavailable");
        return new CallException(
                (isTransient ? Status.UNAVAILABLE : Status.INVALID_ARGUMENT).withDescription(message),
                CallException.Stage.SENT);
    }

    private static @Nullable Reason rejection(CallException failure) {
        if (failure.stage() == CallException.Stage.CLOSED) {
            return Reason.CLOSED;
        }
        EtcdError error = failure.error();
        Reason known = error == null ? null : reason(error);
        if (known != null) {
            return known;
        }
        if (failure.status().getCode() == Status.Code.INVALID_ARGUMENT
                || "not implemented".equals(failure.getMessage()) // etcd's gRPC proxy cannot promote a learner
                || TOO_LARGE.matcher(String.valueOf(failure.getMessage())).lookingAt()) {
            return Reason.INVALID_REQUEST;
        }
        return failure.isUnprocessed() ? Reason.UNAVAILABLE : null;
    }

    private static @Nullable Reason reason(EtcdError error) {
        return switch (error) {
            case USER_EMPTY, AUTH_FAILED, INVALID_AUTH_TOKEN, AUTH_OLD_REVISION, NO_PASSWORD_USER ->
                Reason.UNAUTHENTICATED;
            case PERMISSION_DENIED -> Reason.PERMISSION_DENIED;
            case COMPACTED -> Reason.COMPACTED;
            case LEASE_NOT_FOUND -> Reason.LEASE_NOT_FOUND;

            case CORRUPT -> Reason.CORRUPT;
            case NO_SPACE -> Reason.NO_SPACE;
            case TOO_MANY_REQUESTS, UNHEALTHY, LEARNER_NOT_READY, TOO_MANY_LEARNERS -> Reason.UNAVAILABLE;
            case LEASE_EXIST,
                    MEMBER_EXIST,
                    PEER_URL_EXIST,
                    MEMBER_NOT_FOUND,
                    MEMBER_NOT_LEARNER,
                    MEMBER_NOT_ENOUGH_STARTED -> Reason.INVALID_REQUEST;
            default ->
                switch (error.code()) {
                    case INVALID_ARGUMENT, OUT_OF_RANGE -> Reason.INVALID_REQUEST;
                    default -> null;
                };
        };
    }

    /** Converts the failure of a step that cannot have changed the application's keys. */
    public static RejectedException withoutEffect(MetaStoreException failure) {
        return new RejectedException(
                failure.reason(), String.valueOf(failure.getMessage()).replace(MAY_BE_APPLIED, ""));
    }

    public static RejectedException replaced(long before, long now) {
        return new RejectedException(
                Reason.COMPACTED,
                "cluster " + Long.toHexString(before) + " was replaced by cluster " + Long.toHexString(now)
                        + ", whose revisions may not continue its history");
    }

    /** Whether a request or response exceeded a gRPC message limit of the member or a proxy. */
    public static boolean isTooLarge(Throwable failure) {
        String message = String.valueOf(unwrap(failure).getMessage());
        return message.contains("message larger than max") || message.contains("message exceeds maximum size");
    }

    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause != null && (failure instanceof CompletionException || failure instanceof ExecutionException)
                ? cause
                : failure;
    }

    public static boolean is(Throwable failure, EtcdError error) {
        return error.text().equals(unwrap(failure).getMessage());
    }

    public static boolean is(Throwable failure, Reason reason) {
        return unwrap(failure) instanceof MetaStoreException known && known.reason() == reason;
    }

    /** Whether repeating an idempotent request can succeed. */
    public static boolean isTransient(Throwable failure) {
        return is(failure, Reason.UNAVAILABLE);
    }
}
