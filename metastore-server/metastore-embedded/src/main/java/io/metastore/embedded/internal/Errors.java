package io.metastore.embedded.internal;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.RejectedException;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Classifies failures. Only errors that prove that a request was not applied count as rejections. */
final class Errors {
    private Errors() {}

    static MetaStoreException of(Status status, MethodDescriptor<?, ?> method) {
        String message = Objects.requireNonNullElse(
                status.getDescription(), status.getCode().name());
        // The member also sends this error when it has applied a transaction and has no memory for the response.
        boolean mayBeApplied =
                method.equals(KVGrpc.getTxnMethod()) && message.equals(EtcdError.TOO_MANY_REQUESTS.text());
        Reason reason = mayBeApplied ? null : reason(status.getCode(), message);
        if (reason != null) {
            return new RejectedException(reason, message);
        }
        return new OutcomeUnknownException(
                mayBeApplied ? Reason.UNAVAILABLE : uncertainReason(status.getCode(), message),
                message,
                status.getCause());
    }

    private static Reason uncertainReason(Status.Code code, String message) {
        return switch (code) {
            case UNAVAILABLE, CANCELLED, DEADLINE_EXCEEDED -> Reason.UNAVAILABLE;
            default -> message.equals(EtcdError.NO_SPACE.text()) ? Reason.NO_SPACE : Reason.OTHER;
        };
    }

    /** Converts the reason that the member gives for cancelling a watch. */
    static RejectedException ofWatch(WatchResponse cancelled) {
        if (cancelled.getCompactRevision() > 0) {
            return new RejectedException(
                    Reason.COMPACTED,
                    EtcdError.COMPACTED.text() + "; the oldest revision is " + cancelled.getCompactRevision());
        }
        String message = cancelled.getCancelReason().replaceFirst("^rpc error: .* desc = ", "");
        return new RejectedException(
                Objects.requireNonNullElse(reason(Status.Code.UNKNOWN, message), Reason.INVALID_REQUEST), message);
    }

    private static @Nullable Reason reason(Status.Code code, String message) {
        for (EtcdError error : EtcdError.values()) {
            if (error.text().equals(message)) {
                return reason(error);
            }
        }
        return code == Status.Code.INVALID_ARGUMENT || message.startsWith("grpc: received message larger than max")
                ? Reason.INVALID_REQUEST
                : null;
    }

    private static @Nullable Reason reason(EtcdError error) {
        return switch (error) {
            case USER_EMPTY, AUTH_FAILED, INVALID_AUTH_TOKEN, AUTH_OLD_REVISION, NO_PASSWORD_USER ->
                Reason.UNAUTHENTICATED;
            case PERMISSION_DENIED -> Reason.PERMISSION_DENIED;
            case COMPACTED -> Reason.COMPACTED;
            case LEASE_NOT_FOUND -> Reason.LEASE_NOT_FOUND;

            case CORRUPT -> Reason.CORRUPT;
            case NO_LEADER, TOO_MANY_REQUESTS, NOT_SUPPORTED_FOR_LEARNER -> Reason.UNAVAILABLE;
            default ->
                switch (error.code()) {
                    case INVALID_ARGUMENT, OUT_OF_RANGE -> Reason.INVALID_REQUEST;
                    default -> null;
                };
        };
    }

    static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause != null && (failure instanceof CompletionException || failure instanceof ExecutionException)
                ? cause
                : failure;
    }

    static boolean is(Throwable failure, EtcdError error) {
        return error.text().equals(unwrap(failure).getMessage());
    }

    static boolean is(Throwable failure, Reason reason) {
        return unwrap(failure) instanceof MetaStoreException known && known.reason() == reason;
    }

    /** Whether repeating an idempotent request can succeed. */
    static boolean isTransient(Throwable failure) {
        return is(failure, Reason.UNAVAILABLE);
    }

    static boolean needsLogin(Throwable failure) {
        return is(failure, EtcdError.INVALID_AUTH_TOKEN)
                || is(failure, EtcdError.AUTH_OLD_REVISION)
                || is(failure, EtcdError.USER_EMPTY);
    }
}
