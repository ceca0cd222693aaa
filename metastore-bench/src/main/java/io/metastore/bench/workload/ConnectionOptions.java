package io.metastore.bench.workload;

import io.metastore.bench.client.Connection;
import java.io.File;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a running cluster, as in etcdctl. */
final class ConnectionOptions {
    private static final String PASSWORD = "ETCDCTL_PASSWORD";

    @Option(
            names = {"--endpoint", "--endpoints"},
            split = ",",
            paramLabel = "URL",
            description = "client URLs of a running cluster; without it, the command starts its own server")
    private List<String> endpoints = new ArrayList<>();

    @Option(names = "--cacert", paramLabel = "FILE", description = "the CA of the members' certificates")
    private @Nullable File ca;

    @Option(names = "--cert", paramLabel = "FILE", description = "a client certificate")
    private @Nullable File certificate;

    @Option(names = "--key", paramLabel = "FILE", description = "its key")
    private @Nullable File key;

    @Option(names = "--user", paramLabel = "NAME[:PASSWORD]", description = "the password defaults to " + PASSWORD)
    private @Nullable String user;

    /** Returns null without an endpoint. */
    @Nullable
    Connection connection() throws SSLException {
        boolean hasFiles = ca != null || certificate != null || key != null;
        if (endpoints.isEmpty()) {
            if (hasFiles || user != null) {
                throw new IllegalArgumentException("--cacert, --cert, --key and --user need --endpoint");
            }
            return null;
        }
        if ((certificate == null) != (key == null)) {
            throw new IllegalArgumentException("--cert and --key need each other");
        }
        boolean tls = hasFiles || endpoints.stream().anyMatch(endpoint -> endpoint.startsWith("https://"));
        List<URI> members = endpoints.stream()
                .map(endpoint -> url(endpoint, tls ? "https" : "http"))
                .toList();
        return new Connection(members, tls ? Connection.tls(ca, certificate, key) : null, login());
    }

    private static URI url(String endpoint, String scheme) {
        URI url = URI.create(endpoint.contains("://") ? endpoint : scheme + "://" + endpoint);
        if (!scheme.equals(url.getScheme()) || url.getHost() == null || url.getPort() < 0) {
            throw new IllegalArgumentException("--endpoint must be " + scheme + "://HOST:PORT, not " + endpoint);
        }
        return url;
    }

    private Connection.@Nullable Login login() {
        if (user == null) {
            return null;
        }
        String[] parts = user.split(":", 2);
        String password = parts.length == 2 ? parts[1] : System.getenv(PASSWORD);
        if (password == null) {
            throw new IllegalArgumentException("--user needs a password, after a colon or in " + PASSWORD);
        }
        return new Connection.Login(parts[0], password);
    }
}
