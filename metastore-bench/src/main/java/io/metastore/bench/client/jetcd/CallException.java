package io.metastore.bench.client.jetcd;

import io.grpc.Status;

/** A call that jetcd gave up: why, in the words of gRPC. */
final class CallException extends Exception {
    private static final long serialVersionUID = 1;

    private final String code;

    CallException(Throwable cause) {
        super(text(Status.fromThrowable(cause), cause), cause);
        this.code = Status.fromThrowable(cause).getCode().name();
    }

    private static String text(Status status, Throwable cause) {
        Throwable root = cause;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        // Beneath a status that gRPC's client made itself lies what happened: a refused connection, say.
        return root == cause && status.getDescription() != null ? status.getDescription() : root.toString();
    }

    /** The name of gRPC's status code. */
    String code() {
        return code;
    }
}
