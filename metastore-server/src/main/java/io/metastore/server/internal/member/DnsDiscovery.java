package io.metastore.server.internal.member;

import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.value.DiscoverySrv;
import io.metastore.server.config.value.UrlEquivalence;
import io.metastore.server.internal.net.dns.Resolver;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.naming.NamingException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the members of a cluster in DNS (etcd: server/embed/config.go, GetDNSClusterNames). SRV records of {@code
 * _etcd-server-ssl._tcp.<domain>} name TLS peers, those of {@code _etcd-server._tcp.<domain>} plaintext peers.
 */
final class DnsDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(DnsDiscovery.class);

    private final Resolver resolver;

    DnsDiscovery(Resolver resolver) {
        this.resolver = resolver;
    }

    /**
     * Queries DNS, which takes seconds if no server responds. Peers are named by address until they publish their
     * names.
     *
     * @param name the name of this member, which is matched by URL
     * @throws ConfigException if no record matches
     */
    InitialCluster find(DiscoverySrv where, String name, List<URI> ownUrls, String token) throws ConfigException {
        String suffix = where.serviceName().isEmpty() ? "" : "-" + where.serviceName();
        List<String> found = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (String scheme : List.of("https", "http")) {
            String service = (scheme.equals("https") ? "_etcd-server-ssl" : "_etcd-server") + suffix;
            try {
                resolver.serviceTargets(service + "._tcp." + where.domain())
                        .forEach(place -> found.add(place + "=" + scheme + "://" + place));
            } catch (NamingException failure) {
                failures.add("error querying DNS SRV records for %s: %s".formatted(service, failure));
            }
        }
        LOG.info("members found in DNS domain={} members={} failures={}", where.domain(), found, failures);
        Map<String, List<URI>> members = new LinkedHashMap<>();
        InitialCluster.of(String.join(",", found), token).peerUrlsByName().forEach((place, urls) -> {
            boolean isSelf = ownUrls.stream().anyMatch(own -> UrlEquivalence.are(List.of(own), urls));
            members.computeIfAbsent(isSelf ? name : place, first -> new ArrayList<>())
                    .addAll(urls);
        });
        if (!members.containsKey(name)) {
            failures.add(0, "cannot find local etcd member \"%s\" in SRV records".formatted(name));
            throw new ConfigException(String.join("; ", failures));
        }
        return new InitialCluster(members, token, false, true);
    }
}
