package io.metastore.embedded;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.internal.ClientRuntime;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.Login;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The settings of a {@link RemoteClient}; see {@link MetaStore#remote}. Not thread-safe. */
public final class RemoteBuilder {
    private final List<String> endpoints;
    private @Nullable Path trustedCa;
    private @Nullable Path certificate;
    private @Nullable Path key;
    private @Nullable SSLContext context;
    private @Nullable String user;
    private String password = "";
    private Duration timeout = ClientRuntime.DEFAULT_TIMEOUT;

    RemoteBuilder(List<String> endpoints) {
        this.endpoints = endpoints;
    }

    /** Trusts the CAs in a PEM file instead of the JVM's. PEM files are read again for each new connection. */
    public RemoteBuilder trustedCa(Path file) {
        trustedCa = requireNonNull(file, "file");
        return this;
    }

    /** Presents a PEM certificate chain for mutual TLS. The key is unencrypted PKCS #8, PKCS #1 or SEC 1. */
    public RemoteBuilder clientCertificate(Path certificateFile, Path keyFile) {
        certificate = requireNonNull(certificateFile, "certificateFile");
        key = requireNonNull(keyFile, "keyFile");
        return this;
    }

    /** Takes the trust and key material from a context instead of PEM files. */
    public RemoteBuilder tls(SSLContext context) {
        this.context = requireNonNull(context, "context");
        return this;
    }

    /** Logs in as this user, and again whenever the token expires. */
    public RemoteBuilder credentials(String user, String password) {
        this.user = requireNonNull(user, "user");
        this.password = requireNonNull(password, "password");
        return this;
    }

    /** Sets the deadline of each request, including its wait for a failover. The default is 30 seconds. */
    public RemoteBuilder timeout(Duration timeout) {
        this.timeout = requireNonNull(timeout, "timeout");
        return this;
    }

    /**
     * Returns a client that connects in the background, so the cluster may start later.
     *
     * @throws IllegalArgumentException if an endpoint, a TLS file or the timeout is invalid
     */
    public RemoteClient connect() {
        boolean hasPem = trustedCa != null || certificate != null;
        if (hasPem && context != null) {
            throw new IllegalArgumentException("set either an SSLContext or PEM files, not both");
        }
        List<Endpoint> members = new ArrayList<>();
        for (String list : endpoints) {
            for (String endpoint : list.split(",", -1)) {
                members.add(Endpoint.parse(endpoint, hasPem || context != null));
            }
        }
        Collections.shuffle(members); // spreads many clients over the members
        return ClientRuntime.connect(
                members,
                context == null ? ClientTls.ofPem(trustedCa, certificate, key) : ClientTls.of(context),
                user == null ? null : new Login(user, password),
                timeout);
    }
}
