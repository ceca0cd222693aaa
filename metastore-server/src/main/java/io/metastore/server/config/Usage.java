package io.metastore.server.config;

/**
 * Keeps programs that were written against an earlier release working.
 *
 * @deprecated use {@link HelpText}
 */
@Deprecated
public final class Usage {
    private Usage() {}

    public static String brief() {
        return HelpText.brief();
    }

    public static String full() {
        return HelpText.full();
    }
}
