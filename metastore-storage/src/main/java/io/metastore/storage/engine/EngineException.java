package io.metastore.storage.engine;

/**
 * An engine failure, such as corruption, a full disk or a newer format. It never means "not found".
 */
public class EngineException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public EngineException(String message) {
        super(message);
    }

    public EngineException(String message, Throwable cause) {
        super(message, cause);
    }
}
