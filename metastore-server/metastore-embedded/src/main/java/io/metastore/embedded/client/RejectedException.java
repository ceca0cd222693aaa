package io.metastore.embedded.client;

import io.metastore.embedded.client.MetaStoreException.Reason;

/** The request was not applied and never will be. */
public sealed class RejectedException extends MetaStoreException permits QueueFullException {
    public RejectedException(Reason reason, String message) {
        super(reason, message, null);
    }
}
