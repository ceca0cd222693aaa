package io.metastore.spring;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The starter's properties. One of {@code endpoints}, {@code dataDir} and {@code temporary} must be set.
 *
 * @param endpoints Client URLs of a remote MetaStore or etcd cluster. The application then runs no member.
 * @param dataDir Directory in which the embedded member stores its data.
 * @param temporary Whether to run a sole member that loses its data when the application stops, for tests.
 * @param name This member's name in metastore.members.
 * @param members Name and peer URL of every member, such as a=http://10.0.0.1:2380. Without them, the member runs alone.
 * @param engine Where the member keeps its state. The default is memory; rocksdb needs org.rocksdb:rocksdbjni.
 * @param clientUrl URL on which the member also serves etcd clients. By default it opens no client port.
 * @param memoryBudget Memory that the member may use. The default is 256MB.
 * @param restoreFrom Backup file from which a new cluster starts. It has no effect while any member has data.
 * @param flags Further server flags of the member, by their names without the leading hyphens.
 * @param peerSecret Secret that all members share, of at least 32 random characters. It gives mutual TLS on http peer URLs.
 * @param peerTls Mutual TLS between the members, with certificates instead of a secret.
 * @param tls TLS to the remote cluster, or on the member's client URL.
 * @param sslBundle Name of an SSL bundle with the keys and trust for the remote cluster, in place of metastore.tls.
 * @param tlsServerName Name to verify in the remote members' certificates, instead of each endpoint's host.
 * @param username User that the client logs in as.
 * @param password Password of that user.
 * @param timeout Deadline of each request, and of loading the imported configuration.
 * @param lockTtl Time by which locks and leaderships outlive a crashed holder.
 * @param namespace Prefix that the client adds to all keys, including those of the imported configuration.
 * @param affectsReadiness Whether the application refuses traffic while the client reaches no quorum.
 */
// Paths are strings because Spring resolves a relative Path against the class path first.
@ConfigurationProperties("metastore")
public record MetaStoreProperties(
        @DefaultValue List<String> endpoints,
        @Nullable String dataDir,
        boolean temporary,
        @Nullable String name,
        @DefaultValue List<String> members,
        @Nullable Engine engine,
        @Nullable String clientUrl,
        @Nullable DataSize memoryBudget,
        @Nullable String restoreFrom,
        @DefaultValue Map<String, String> flags,
        @Nullable String peerSecret,
        @DefaultValue Tls peerTls,
        @DefaultValue Tls tls,
        @Nullable String sslBundle,
        @Nullable String tlsServerName,
        @Nullable String username,
        @Nullable String password,
        @DefaultValue("30s") Duration timeout,
        @DefaultValue("10s") Duration lockTtl,
        @Nullable String namespace,
        @DefaultValue("true") boolean affectsReadiness) {

    /** The storage engine of a member. Both are durable with a data directory. */
    public enum Engine {
        MEMORY,
        ROCKSDB
    }

    /**
     * The PEM files of one side of a connection.
     *
     * @param certificate File with the certificate chain that this application presents.
     * @param key File with the private key of that certificate.
     * @param trustedCa File with the CAs that verify the other side. A member then requires a certificate.
     */
    public record Tls(
            @Nullable String certificate,
            @Nullable String key,
            @Nullable String trustedCa) {}

    /** Omits the values, which include a password. */
    @Override
    public String toString() {
        return "MetaStoreProperties";
    }
}
