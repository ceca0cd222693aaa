package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;
import static java.util.Objects.requireNonNull;

import io.metastore.embedded.MetaStore;
import io.metastore.spring.MetaStoreProperties.Engine;
import io.metastore.spring.MetaStoreProperties.Tls;
import java.net.URI;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Translates the properties of an embedded member to the library's builder. */
final class MemberSettings {
    /** The flags that a property sets, with that property. Setting them directly would bypass its checks. */
    private static final Map<String, String> PROPERTY_OF_FLAG = Map.ofEntries(
            Map.entry("name", "name"),
            Map.entry("initial-cluster", "members"),
            Map.entry("data-dir", "data-dir"),
            Map.entry("storage-engine", "engine"),
            Map.entry("listen-client-urls", "client-url"),
            Map.entry("memory-budget", "memory-budget"),
            Map.entry("cert-file", "tls.certificate"),
            Map.entry("key-file", "tls.key"),
            Map.entry("trusted-ca-file", "tls.trusted-ca"),
            Map.entry("peer-cert-file", "peer-tls.certificate"),
            Map.entry("peer-key-file", "peer-tls.key"),
            Map.entry("peer-trusted-ca-file", "peer-tls.trusted-ca"));

    private MemberSettings() {}

    static MetaStore.Builder builder(MetaStoreProperties properties) {
        MetaStore.Builder builder = withStorage(properties);
        Map<String, URI> peers = peers(properties.members());
        Settings.together("name", properties.name(), "members", peers.isEmpty() ? null : peers);
        if (properties.name() != null) {
            check(
                    peers.containsKey(properties.name()),
                    "metastore.name is " + properties.name() + ", but metastore.members has only " + peers.keySet());
            builder.cluster(properties.name(), peers);
        }
        if (properties.clientUrl() != null) {
            check(!properties.clientUrl().contains("@"), "metastore.client-url must have no credentials");
            builder.listen(properties.clientUrl());
        }
        if (properties.memoryBudget() != null) {
            builder.memoryBudget(properties.memoryBudget().toBytes());
        }
        if (properties.restoreFrom() != null) {
            builder.restoreFrom(Settings.file(properties.restoreFrom()));
        }
        if (properties.peerSecret() != null) {
            check(!Settings.isSet(properties.peerTls()), "set either metastore.peer-secret or metastore.peer-tls");
            builder.peerSecret(properties.peerSecret());
        }
        if (Settings.isSet(properties.peerTls())) {
            check(
                    properties.peerTls().trustedCa() != null,
                    "metastore.peer-tls needs a trusted-ca, or any host could act as a peer");
            addTls(builder, "peer-", properties.peerTls(), "members", peers.values());
        }
        if (Settings.isSet(properties.tls())) {
            List<String> urls = properties.clientUrl() == null
                    ? List.of()
                    : List.of(properties.clientUrl().split(",", -1));
            addTls(builder, "", properties.tls(), "client-url", urls);
        }
        properties.flags().forEach((flag, value) -> {
            check(
                    !PROPERTY_OF_FLAG.containsKey(flag),
                    "set metastore." + PROPERTY_OF_FLAG.get(flag) + " instead of metastore.flags." + flag);
            builder.flags("--" + flag + "=" + value);
        });
        return builder;
    }

    private static MetaStore.Builder withStorage(MetaStoreProperties properties) {
        if (properties.dataDir() != null) {
            Path directory = Path.of(properties.dataDir());
            return properties.engine() == Engine.ROCKSDB ? MetaStore.onDisk(directory) : MetaStore.inMemory(directory);
        }
        check(properties.members().isEmpty(), "a member of a cluster needs metastore.data-dir");
        check(properties.engine() != Engine.ROCKSDB, "metastore.engine=rocksdb needs metastore.data-dir");
        return MetaStore.inMemory();
    }

    private static Map<String, URI> peers(List<String> members) {
        Map<String, URI> peers = new LinkedHashMap<>();
        check(members.stream().noneMatch(member -> member.contains("@")), "metastore.members must have no credentials");
        for (String member : members) {
            String[] parts = member.split("=", 2);
            check(
                    member.matches("[^=\\s]+=https?://\\S+"),
                    "metastore.members needs entries such as a=http://10.0.0.1:2380, but has \"" + member + "\"");
            check(peers.put(parts[0], URI.create(parts[1])) == null, "metastore.members has " + parts[0] + " twice");
        }
        return peers;
    }

    private static void addTls(
            MetaStore.Builder builder, String side, Tls tls, String urlProperty, Collection<?> urls) {
        String property = "metastore." + side + "tls";
        check(tls.certificate() != null && tls.key() != null, property + " needs a certificate and a key");
        check(
                !urls.isEmpty()
                        && urls.stream().allMatch(url -> url.toString().strip().startsWith("https://")),
                property + " needs https in metastore." + urlProperty);
        builder.flags(
                "--" + side + "cert-file=" + Settings.file(requireNonNull(tls.certificate())),
                "--" + side + "key-file=" + Settings.file(requireNonNull(tls.key())));
        if (tls.trustedCa() != null) {
            builder.flags(
                    "--" + side + "trusted-ca-file=" + Settings.file(tls.trustedCa()),
                    "--" + side + "client-cert-auth=true");
        }
    }
}
