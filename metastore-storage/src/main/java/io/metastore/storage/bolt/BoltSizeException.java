package io.metastore.storage.bolt;

import java.util.Locale;

/**
 * A bucket exceeds its {@link BoltSize}. The file cannot be completed, because its length is
 * recorded at its start.
 */
public final class BoltSizeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BoltSizeException(BoltSize size) {
        super(String.format(Locale.ROOT, "a bucket exceeds its declared size of %d bytes", size.bytes()));
    }
}
