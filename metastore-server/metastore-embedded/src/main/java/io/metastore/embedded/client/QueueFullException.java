package io.metastore.embedded.client;

import io.metastore.embedded.client.MetaStoreException.Reason;

/**
 * A job was not added, because the rest of the store is kept for the consumers. The reason is {@code NO_SPACE}. Other writes still
 * succeed until the store is full.
 */
public final class QueueFullException extends RejectedException {
    public QueueFullException(String message) {
        super(Reason.NO_SPACE, message);
    }
}
