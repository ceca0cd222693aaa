package io.metastore.storage.lease;

import java.util.Collection;

/**
 * Notified of each lease change once it is published, in log order, on the apply thread. Must not
 * block.
 */
public interface LeaseListener {
    void granted(Lease lease);

    void checkpointed(Lease lease);

    void revoked(long id);

    /**
     * Replaces all known leases with these.
     */
    void reset(Collection<Lease> leases);
}
