package io.metastore.storage.backup;

import java.io.IOException;

/**
 * A snapshot is a valid bbolt file, but does not contain valid etcd data.
 */
public final class DamagedSnapshotException extends IOException {
    private static final long serialVersionUID = 1L;

    DamagedSnapshotException(String message) {
        super(message);
    }

    DamagedSnapshotException(String message, Throwable cause) {
        super(message, cause);
    }
}
