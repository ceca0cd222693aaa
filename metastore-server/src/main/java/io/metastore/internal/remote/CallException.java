package io.metastore.internal.remote;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.internal.concurrent.Completions;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A failed gRPC call, classified by whether it is safe to retry. */
public final class CallException extends RuntimeException {
    private static final Map<String, EtcdError> BY_TEXT =
            Stream.of(EtcdError.values()).collect(Collectors.toUnmodifiableMap(EtcdError::text, error -> error));

    /** How far the request got. */
    public enum Stage {
        /** A member may have received it. */
        SENT,
        NOT_SENT,
        /** Not sent, and waiting for a failover is pointless. */
        UNROUTABLE,
        /** Not sent, because the client is closed. */
        CLOSED
    }

    private final Status status;
    private final Stage stage;
    private final boolean everSent;

    public CallException(Status status, Stage stage) {
        this(status, stage, false);
    }

    CallException(Status status, Stage stage, boolean everSent) {
        super(describe(status), status.getCause(), false, false);
        this.status = status;
        this.stage = stage;
        this.everSent = everSent;
    }

    public static CallException unavailable(String message, Stage stage) {
        return new CallException(Status.UNAVAILABLE.withDescription(message), stage);
    }

    public static CallException closed() {
        return unavailable("the client is closed", Stage.CLOSED);
    }

    /** Converts the failure of a future. */
    public static CallException from(Throwable failure) {
        return Completions.causeOf(failure) instanceof CallException known
                ? known
                : new CallException(Status.fromThrowable(failure), Stage.SENT);
    }

    private static String describe(Status status) {
        Throwable cause = status.getCause();
        String text = Objects.requireNonNullElse(
                status.getDescription(), status.getCode().name());
        // After a failed handshake, gRPC appends its channel pipeline on further lines.
        return cause == null ? text : text.lines().findFirst().orElse("") + ": " + cause;
    }

    public Status status() {
        return status;
    }

    public Stage stage() {
        return stage;
    }

    /** Whether any attempt of a unary call was sent. A proxy that retries can deliver that one, whatever it has responded. */
    public boolean wasEverSent() {
        return everSent;
    }

    /** Returns etcd's error with this text, if there is one. */
    public @Nullable EtcdError error() {
        return BY_TEXT.get(String.valueOf(status.getDescription()));
    }

    /** Whether the member rejected the token, so that a new login can help. The request was not applied. */
    public boolean needsLogin() {
        return isAny(EtcdError.INVALID_AUTH_TOKEN, EtcdError.AUTH_OLD_REVISION, EtcdError.USER_EMPTY);
    }

    /** Whether the request provably never reached a leader, so that even a write can be sent again. */
    public boolean isUnprocessed() {
        return stage != Stage.SENT
                || isAny(
                        EtcdError.NO_LEADER,
                        EtcdError.NOT_SUPPORTED_FOR_LEARNER,
                        EtcdError.NOT_CAPABLE,
                        EtcdError.RAFT_PROPOSAL_DROPPED);
    }

    /** Whether the member or the connection is at fault, and not the request. */
    public boolean isTransient() {
        return switch (status.getCode()) {
            case UNAVAILABLE, CANCELLED, DEADLINE_EXCEEDED -> true;
            case INTERNAL ->
                status.getCause() != null
                        || String.valueOf(status.getDescription()).contains("RST_STREAM");
            default ->
                status.getCause() instanceof IOException
                        || isCutShort()
                        || isAny(
                                EtcdError.NOT_SUPPORTED_FOR_LEARNER,
                                EtcdError.NOT_CAPABLE,
                                EtcdError.RAFT_PROPOSAL_DROPPED,
                                EtcdError.RAFT_STOPPED,
                                EtcdError.NOT_PRIMARY_LESSOR);
        };
    }

    /**
     * Over TLS, etcd 3.5 serves gRPC through Go's HTTP server. While etcd stops, that server completes a call with status 200 and
     * no content type, or no gRPC status. A web server's page has a content type.
     */
    private boolean isCutShort() {
        String description = String.valueOf(status.getDescription());
        return status.getCode() == Status.Code.UNKNOWN
                && (description.startsWith("HTTP status code 200\nmissing content-type")
                        || description.startsWith("missing GRPC status"));
    }

    /** Whether the server lacks the method, or does not speak gRPC. */
    public boolean isForeign() {
        return status.getCode() == Status.Code.UNIMPLEMENTED
                || (!isTransient() && String.valueOf(status.getDescription()).contains("HTTP status code"));
    }

    /** Whether a running member has reported that its cluster has no quorum, or is overloaded. */
    public boolean isOutage() {
        return isServerTimeout()
                || isAny(
                        EtcdError.NO_LEADER,
                        EtcdError.LEADER_CHANGED,
                        EtcdError.TIMEOUT_LEADER_FAILED,
                        EtcdError.TOO_MANY_REQUESTS);
    }

    boolean isServerTimeout() {
        return isAny(EtcdError.TIMEOUT, EtcdError.TIMEOUT_CONNECTION_LOST, EtcdError.TIMEOUT_WAIT_APPLIED_INDEX);
    }

    private boolean isAny(EtcdError... errors) {
        return Arrays.asList(errors).contains(error());
    }
}
