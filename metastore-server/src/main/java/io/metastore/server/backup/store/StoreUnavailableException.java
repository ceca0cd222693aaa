package io.metastore.server.backup.store;

import java.io.IOException;

/** The storage failed or refused a request. The file may be intact, so this must not be treated as corruption. */
public final class StoreUnavailableException extends IOException {
    private static final long serialVersionUID = 1;

    public StoreUnavailableException(String message, Throwable cause) {
        super(message, cause);
    }

    public static void propagate(Exception failure) throws StoreUnavailableException {
        if (failure instanceof StoreUnavailableException unavailable) {
            throw unavailable;
        }
    }
}
