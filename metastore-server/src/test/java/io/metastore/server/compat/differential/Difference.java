package io.metastore.server.compat.differential;

/** Thrown if the two servers respond differently, or one violates an invariant by itself. */
final class Difference extends AssertionError {

    private static final long serialVersionUID = 1L;

    Difference(String message) {
        super(message);
    }
}
