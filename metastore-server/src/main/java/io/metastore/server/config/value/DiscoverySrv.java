package io.metastore.server.config.value;

/**
 * Settings for discovering the initial members from DNS SRV records.
 *
 * @param domain empty if DNS discovery is disabled
 * @param serviceName distinguishes clusters in one domain; may be empty
 */
public record DiscoverySrv(String domain, String serviceName) {

    public boolean isAsked() {
        return !domain.isEmpty();
    }
}
