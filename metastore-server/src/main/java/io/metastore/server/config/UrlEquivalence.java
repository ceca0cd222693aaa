package io.metastore.server.config;

import java.net.URI;
import java.util.Collection;

/**
 * Keeps programs that were written against an earlier release working.
 *
 * @deprecated use {@link io.metastore.server.config.value.UrlEquivalence}
 */
@Deprecated
public final class UrlEquivalence {
    private UrlEquivalence() {}

    public static boolean are(Collection<URI> these, Collection<URI> those) {
        return io.metastore.server.config.value.UrlEquivalence.are(these, those);
    }
}
