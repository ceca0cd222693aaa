package io.metastore.server.internal.services.grpc.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.raft.RaftException;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;

/** The one place where a failure becomes a gRPC status. */
public final class GrpcErrors {

    private GrpcErrors() {}

    /**
     * Maps a failure to a status, with etcd's code and text if etcd defines the error.
     */
    public static Status statusOf(Throwable failure) {
        Throwable cause = rootOf(failure);
        return switch (cause) {
            case EtcdException known -> known.error().status();
            case ResponseTooLargeException _ ->
                Status.RESOURCE_EXHAUSTED.withDescription(
                        cause.getMessage() + "; read in pages, or raise the member's memory (--memory-budget)");
            case RaftException.Refused refused -> errorOf(refused).status();
            case RaftException.OutcomeUnknown _ -> EtcdError.TIMEOUT_LEADER_FAILED.status();
            case StatusRuntimeException status -> status.getStatus();
            case StatusException status -> status.getStatus();
            default -> {
                if (!(cause instanceof CancellationException || cause instanceof RejectedExecutionException)) {
                    ServingFailures.INTERNAL.report(cause);
                }
                yield Status.INTERNAL.withDescription("metastore: " + cause).withCause(cause);
            }
        };
    }

    /**
     * Sends a message. Returns false if direct memory is exhausted, in which case gRPC has closed
     * the call. Propagating that error would kill a thread that the member depends on.
     */
    public static <R> boolean send(ServerCall<?, R> call, R message) {
        try {
            call.sendMessage(message);
            return true;
        } catch (OutOfMemoryError outOfDirectMemory) {
            return false;
        }
    }

    /**
     * grpc-go's status for an unreadable request: malformed, corrupt compressed data, or too large
     * after decompression. The text differs for streams.
     */
    public static Status unreadable(MethodType type, Exception failure) {
        if (failure instanceof StatusRuntimeException statusFailure
                && statusFailure.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            return statusFailure.getStatus();
        }
        Throwable cause =
                failure instanceof RuntimeException && failure.getCause() != null ? failure.getCause() : failure;
        String description = "failed to read decompressed data";
        if (cause instanceof InvalidProtocolBufferException) {
            description = type == MethodType.UNARY
                    ? "error unmarshalling request"
                    : "failed to unmarshal the received message";
        }
        return Status.INTERNAL.withDescription("grpc: %s: %s".formatted(description, cause.getMessage()));
    }

    private static EtcdError errorOf(RaftException.Refused refused) {
        return switch (refused.reason()) {
            case NOT_LEADER -> EtcdError.NO_LEADER;
            case BUSY -> Refusal.RAFT_BUSY.refuse();
            case TIMEOUT -> EtcdError.TIMEOUT;
            case STOPPED -> EtcdError.STOPPED;
        };
    }

    private static Throwable rootOf(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
