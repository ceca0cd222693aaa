package io.metastore.bench.client;

/**
 * The auth tokens for a server; empty if auth is disabled.
 *
 * @param user may read and write the benchmark's keys only
 * @param root has all permissions
 */
public record AuthTokens(String user, String root) {
    public static final AuthTokens NONE = new AuthTokens("", "");
}
