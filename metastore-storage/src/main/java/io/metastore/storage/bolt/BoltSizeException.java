package io.metastore.storage.bolt;

import java.util.Locale;

/** A bucket has more than its {@link BoltSize} said. Its file cannot be ended: how long it is stands at its start. */
public final class BoltSizeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BoltSizeException(BoltSize size) {
        super(String.format(Locale.ROOT, "a bucket has more than the %d bytes that it was said to have", size.bytes()));
    }
}
