package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.server.internal.features.backup.store.Location;
import java.io.IOException;

/** No retry can extend the chain. */
class BrokenChainException extends IOException {
    private static final long serialVersionUID = 1;

    BrokenChainException(String message) {
        super(message);
    }

    /** A copy of the data directory has extended the chain, and so owns its lineage. */
    static final class OtherWriter extends BrokenChainException {
        private static final long serialVersionUID = 1;

        OtherWriter(Location chain) {
            super("another member with the same backup-id writes to " + chain);
        }
    }
}
