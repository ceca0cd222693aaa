package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.mvcc.Revision;
import java.util.Locale;

/**
 * A record that a reader needs was erased: the compact revision has passed the reader's revision.
 * Never leaves the store.
 */
public final class HistoryGoneException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public HistoryGoneException(Revision revision) {
        super(String.format(Locale.ROOT, "the record of %s is erased", revision), null, false, false);
    }
}
