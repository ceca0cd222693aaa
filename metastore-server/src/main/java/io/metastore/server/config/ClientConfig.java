package io.metastore.server.config;

import io.metastore.server.config.Listener.Traffic;
import io.metastore.server.config.value.CipherSuites;
import io.metastore.server.config.value.SelfSigned;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.config.value.Urls;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The client listeners and their TLS configuration (etcd: server/embed/etcd.go, configureClientListeners).
 *
 * @param httpUrls HTTP-only URLs; if any are set, the client URLs serve gRPC only
 * @param metricsUrls URLs that serve only metrics and health checks
 */
public record ClientConfig(List<URI> clientUrls, List<URI> httpUrls, List<URI> metricsUrls, TlsConfig tls) {

    public ClientConfig {
        clientUrls = List.copyOf(clientUrls);
        httpUrls = List.copyOf(httpUrls);
        metricsUrls = List.copyOf(metricsUrls);
    }

    static ClientConfig from(TypedOptions typed, List<URI> clientUrls, Path dataDir, int certYears) {
        Options options = typed.options();
        List<String> problems = typed.problems();
        List<URI> http = urls(options, Flag.LISTEN_CLIENT_HTTP_URLS, problems);
        List<URI> metrics = urls(options, Flag.LISTEN_METRICS_URLS, problems);
        List<URI> all =
                Stream.of(clientUrls, http, metrics).flatMap(List::stream).toList();
        boolean certAuth = typed.bool(Flag.CLIENT_CERT_AUTH);
        boolean autoTls = typed.bool(Flag.AUTO_TLS);
        Path selfSigned = dataDir.resolve("fixtures").resolve("client");
        TlsConfig tls = new TlsConfig(
                TlsOptions.certificate(options, Flag.CERT_FILE, Flag.KEY_FILE, problems),
                null,
                autoTls ? new SelfSigned(selfSigned, TlsOptions.hosts(all), certYears) : null,
                TlsOptions.path(options, Flag.TRUSTED_CA_FILE),
                certAuth,
                TlsOptions.path(options, Flag.CLIENT_CRL_FILE),
                TlsOptions.allowed(
                        options,
                        Flag.CLIENT_CERT_ALLOWED_HOSTNAME,
                        Flag.CLIENT_CERT_ALLOWED_CN,
                        Flag.CLIENT_CERT_ALLOWED_URI,
                        problems),
                false,
                CipherSuites.parse(TlsOptions.list(options, Flag.CIPHER_SUITES), problems),
                TlsOptions.versions(options, problems),
                typed.bool(Flag.CLIENT_CERT_URI_AS_USER));
        if (tls.uriAsUser() && !certAuth) {
            problems.add("--client-cert-uri-as-user requires --client-cert-auth");
        }
        SecurityFlags.checkClients(typed, !all.isEmpty() && all.stream().noneMatch(TlsOptions::isTls));
        for (URI url : all) {
            if (TlsOptions.isTls(url) && !tls.hasServerCertificate()) {
                problems.add(
                        metrics.contains(url)
                                ? "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url"
                                : "TLS key/cert (--cert-file, --key-file) must be provided for client url %s with HTTPS scheme"
                                        .formatted(url));
            }
        }
        return new ClientConfig(clientUrls, http, metrics, tls);
    }

    /** Returns the sockets to bind. An http and an https URL with the same address share one. */
    public List<Listener> listeners() {
        List<Listener> listeners = new ArrayList<>();
        listeners.addAll(Listener.sockets(clientUrls, httpUrls.isEmpty() ? Traffic.GRPC_AND_HTTP : Traffic.GRPC));
        listeners.addAll(Listener.sockets(httpUrls, Traffic.HTTP));
        listeners.addAll(Listener.sockets(metricsUrls, Traffic.METRICS));
        return listeners;
    }

    private static List<URI> urls(Options options, Flag flag, List<String> problems) {
        if (options.get(flag).isEmpty()) {
            return List.of();
        }
        List<URI> urls = Urls.parseForClients(flag.flagName(), options.get(flag), problems);
        Urls.requireBindable(flag.flagName(), urls, problems);
        return urls;
    }
}
