package io.metastore.storage.state;

/**
 * A log entry cannot be decoded, because it is corrupt or from a newer release. The member must
 * stop: skipping the entry would make it diverge from its peers.
 */
public final class UnreadableEntryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UnreadableEntryException(String message) {
        super(message);
    }

    UnreadableEntryException(String message, Throwable cause) {
        super(message, cause);
    }
}
