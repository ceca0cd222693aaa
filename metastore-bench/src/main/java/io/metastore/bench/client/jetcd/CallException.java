package io.metastore.bench.client.jetcd;

import io.grpc.Status;

/** A failed jetcd call, with its gRPC status. */
final class CallException extends Exception {
    private static final long serialVersionUID = 1;

    private final String code;

    CallException(Throwable cause) {
        super(text(Status.fromThrowable(cause), cause), cause);
        this.code = Status.fromThrowable(cause).getCode().name();
    }

    @SuppressWarnings("ReferenceEquality")
    private static String text(Status status, Throwable cause) {
        Throwable root = cause;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        // For a status created by the client, the root cause has the details, such as a refused connection.
        return root == cause && status.getDescription() != null ? status.getDescription() : root.toString();
    }

    /** The name of gRPC's status code. */
    String code() {
        return code;
    }
}
