package io.metastore.server.grpc.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.raft.RaftException;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** The one place where a failure becomes a gRPC status. */
public final class GrpcErrors {

    private GrpcErrors() {}

    /** What the client is told of a failure; catalogue code and text where etcd has one. */
    public static Status statusOf(Throwable failure) {
        Throwable cause = rootOf(failure);
        if (cause instanceof EtcdException known) {
            return known.error().status();
        }
        if (cause instanceof ResponseTooLargeException tooLarge) {
            return Status.RESOURCE_EXHAUSTED.withDescription(tooLarge.getMessage());
        }
        if (cause instanceof RaftException.Refused refused) {
            return errorOf(refused).status();
        }
        if (cause instanceof RaftException.OutcomeUnknown) {
            return EtcdError.TIMEOUT_LEADER_FAILED.status();
        }
        if (cause instanceof StatusRuntimeException status) {
            return status.getStatus();
        }
        if (cause instanceof StatusException status) {
            return status.getStatus();
        }
        return Status.INTERNAL.withDescription("metastore: " + cause).withCause(cause);
    }

    /**
     * Sends a message, and answers whether there was memory for it outside the heap: gRPC has closed the call where there was
     * none. Thrown on, that would end a thread that the member cannot do without.
     */
    public static <R> boolean send(ServerCall<?, R> call, R message) {
        try {
            call.sendMessage(message);
            return true;
        } catch (OutOfMemoryError outsideOfTheHeap) {
            return false;
        }
    }

    /** How grpc-go refuses a request message that is larger than it takes in. */
    public static Status tooLarge(int bytes, int maxBytes) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                String.format(Locale.ROOT, "grpc: received message larger than max (%d vs. %d)", bytes, maxBytes));
    }

    /**
     * How grpc-go refuses a request that cannot be read: what is no message, and what was compressed and is damaged, or too large
     * when it is unpacked. Of streams it says the same in other words.
     */
    public static Status unreadable(MethodType type, Exception failure) {
        if (failure instanceof StatusRuntimeException told
                && told.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            return told.getStatus();
        }
        Throwable cause =
                failure instanceof RuntimeException && failure.getCause() != null ? failure.getCause() : failure;
        String what = "failed to read decompressed data";
        if (cause instanceof InvalidProtocolBufferException) {
            what = type == MethodType.UNARY
                    ? "error unmarshalling request"
                    : "failed to unmarshal the received message";
        }
        return Status.INTERNAL.withDescription("grpc: %s: %s".formatted(what, cause.getMessage()));
    }

    private static EtcdError errorOf(RaftException.Refused refused) {
        return switch (refused.reason()) {
            case NOT_LEADER -> EtcdError.NO_LEADER;
            case BUSY -> EtcdError.TOO_MANY_REQUESTS;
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
