package io.metastore.server.cluster;

import io.metastore.server.config.ConfigException;
import io.metastore.server.config.DiscoverySrv;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.UrlEquivalence;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the members of a cluster in DNS (etcd: server/embed/config.go, GetDNSClusterNames). SRV records of {@code
 * _etcd-server-ssl._tcp.<domain>} name TLS peers, those of {@code _etcd-server._tcp.<domain>} plaintext peers.
 */
final class DnsDiscovery {
    /** Uses the system's name servers. */
    static final String SYSTEM = "dns:";

    private static final Logger LOG = LoggerFactory.getLogger(DnsDiscovery.class);
    private static final String SRV = "SRV";

    private final String servers;

    /** @param servers in JNDI syntax, such as {@code dns://10.0.0.1:53} */
    DnsDiscovery(String servers) {
        this.servers = servers;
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
                places(service + "._tcp." + where.domain())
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
        return new InitialCluster(members, token);
    }

    /** Host and port of each record; empty if the name does not exist. */
    @SuppressWarnings("BanJNDI") // the DNS provider does not deserialize objects
    private List<String> places(String service) throws NamingException {
        Properties environment = new Properties();
        environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        environment.put(Context.PROVIDER_URL, servers);
        DirContext dns = new InitialDirContext(environment);
        try {
            List<String> places = new ArrayList<>();
            Attribute records = dns.getAttributes(service, new String[] {SRV}).get(SRV);
            for (int i = 0; records != null && i < records.size(); i++) {
                // Priority, weight, port, and a host that ends with a dot.
                String[] record = String.valueOf(records.get(i)).split(" ", -1);
                places.add(record[3].replaceAll("\\.$", "") + ":" + record[2]);
            }
            return places;
        } catch (NameNotFoundException unknown) {
            return List.of();
        } finally {
            dns.close();
        }
    }
}
