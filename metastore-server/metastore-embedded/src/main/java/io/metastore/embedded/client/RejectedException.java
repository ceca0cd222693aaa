package io.metastore.embedded.client;

/** The request was not applied and never will be. */
public final class RejectedException extends MetaStoreException {
    public RejectedException(Reason reason, String message) {
        super(reason, message, null);
    }
}
