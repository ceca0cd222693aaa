package io.metastore.storage.mvcc;

import java.util.Locale;

/**
 * A response exceeds the message size limit or the read memory limit. The text matches grpc-go's.
 */
public final class ResponseTooLargeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * @param bytes the size of the response, or of the part read so far
     */
    public ResponseTooLargeException(long bytes, long maxBytes) {
        super(
                String.format(Locale.ROOT, "grpc: trying to send message larger than max (%d vs. %d)", bytes, maxBytes),
                null,
                false,
                false);
    }
}
