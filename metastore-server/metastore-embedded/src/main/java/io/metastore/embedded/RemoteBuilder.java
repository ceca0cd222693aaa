package io.metastore.embedded;

import static java.util.Objects.requireNonNull;

import com.google.common.net.InetAddresses;
import io.metastore.embedded.client.Credentials;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.internal.ConnectedClient;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.SuppliedLogin;
import io.metastore.embedded.metrics.MetricsSink;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.Login;
import io.metastore.internal.tls.ClientFiles;
import io.metastore.internal.tls.ServerUris;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The settings of a {@link RemoteClient}; see {@link MetaStore#remote}. Not thread-safe. */
public final class RemoteBuilder {
    private final List<String> endpoints;
    private @Nullable Path trustedCa;
    private @Nullable Path certificate;
    private @Nullable Path key;
    private @Nullable SSLContext context;
    private @Nullable String serverName;
    private List<String> serverUris = List.of();
    private @Nullable Duration refreshInterval;
    private Function<ClientRuntime, @Nullable Login> login = runtime -> null;
    private @Nullable MetricsSink metrics;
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

    /**
     * Enables TLS, and verifies the members' certificates against this host name instead of each endpoint's host.
     *
     * @throws IllegalArgumentException if the text is not a host name or IP address
     */
    public RemoteBuilder tlsServerName(String name) {
        if (!name.matches("[\\w.-]+") && !InetAddresses.isUriInetAddress(name)) {
            throw new IllegalArgumentException(
                    "expected a TLS server name without a scheme or port, found \"" + name + "\"");
        }
        serverName = name;
        return this;
    }

    /**
     * Enables TLS, and accepts only members whose certificate has one of these URIs, whatever their hosts. A SPIFFE ID must
     * come from a CA of its trust domain. This cannot be combined with {@link #tls}, whose context verifies by its own rules.
     *
     * @throws IllegalArgumentException if there is no URI, or one is malformed
     */
    public RemoteBuilder tlsServerUri(String... uris) {
        serverUris = ServerUris.validated(List.of(uris));
        return this;
    }

    /**
     * Reads the member list at this interval, and also fails over to the voters' advertised client URLs. The configured
     * endpoints are kept, and tried first.
     */
    public RemoteBuilder refreshEndpoints(Duration interval) {
        refreshInterval = requireNonNull(interval, "interval");
        return this;
    }

    /** Logs in as this user, and again whenever the token expires. */
    public RemoteBuilder credentials(String user, String password) {
        requireNonNull(user, "user");
        requireNonNull(password, "password");
        login = runtime -> new Login(user, password, ClientRuntime.DEFAULT_TIMEOUT);
        return this;
    }

    /** Calls the supplier for each login, so that the password can rotate; see {@link RemoteClient#withCredentials(Supplier)}. */
    public RemoteBuilder credentials(Supplier<Credentials> credentials) {
        requireNonNull(credentials, "credentials");
        login = runtime -> SuppliedLogin.of(runtime, credentials);
        return this;
    }

    /** Sets the deadline of each request, including its wait for a failover. The default is 30 seconds. */
    public RemoteBuilder timeout(Duration timeout) {
        this.timeout = requireNonNull(timeout, "timeout");
        return this;
    }

    /**
     * Publishes the client's calls, retries and connection state until it is closed.
     *
     * @param sink for example {@code MicrometerMetrics.of(registry)}
     */
    public RemoteBuilder metrics(MetricsSink sink) {
        metrics = requireNonNull(sink, "sink");
        return this;
    }

    /**
     * Returns a client that connects in the background, so the cluster may start later.
     *
     * @throws IllegalArgumentException if an endpoint, a TLS file or a duration is invalid
     */
    public RemoteClient connect() {
        boolean hasPem = trustedCa != null || certificate != null;
        if (hasPem && context != null) {
            throw new IllegalArgumentException("set either an SSLContext or PEM files, not both");
        }
        if (!serverUris.isEmpty() && context != null) {
            throw new IllegalArgumentException("set either an SSLContext or server URIs, not both");
        }
        List<Endpoint> members = new ArrayList<>();
        for (String list : endpoints) {
            members.addAll(
                    Endpoint.parseList(list, hasPem || context != null || serverName != null || !serverUris.isEmpty()));
        }
        Collections.shuffle(members); // spreads many clients over the members
        return ConnectedClient.connect(
                members,
                context == null
                        ? ClientTls.ofPem(new ClientFiles(trustedCa, certificate, key, true, serverUris))
                        : ClientTls.of(context),
                serverName,
                login,
                timeout,
                refreshInterval,
                metrics);
    }
}
