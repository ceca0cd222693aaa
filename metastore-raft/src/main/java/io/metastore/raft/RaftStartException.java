package io.metastore.raft;

/** The member cannot start because its files are corrupt or inconsistent. The message is for the operator. */
public final class RaftStartException extends Exception {

    private static final long serialVersionUID = 1L;

    public RaftStartException(String message) {
        super(message);
    }

    RaftStartException(String message, Throwable cause) {
        super(message, cause);
    }
}
