package io.metastore.server.config.value;

import java.util.List;

/**
 * The names that a certificate may have (etcd: client/pkg/transport/listener.go, baseConfig).
 *
 * @param hosts host names or addresses; the certificate must be valid for one of them, unless there are none
 * @param commonNames likewise for its common name
 * @param uris URIs, such as SPIFFE IDs; a certificate with one of them needs none of the other names
 */
public record AllowedNames(List<String> hosts, List<String> commonNames, List<String> uris) {
    /** Accepts any name. */
    public static final AllowedNames ANY = new AllowedNames(List.of(), List.of(), List.of());

    public AllowedNames {
        hosts = List.copyOf(hosts);
        commonNames = List.copyOf(commonNames);
        uris = List.copyOf(uris);
    }
}
