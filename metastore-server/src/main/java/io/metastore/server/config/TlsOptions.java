package io.metastore.server.config;

import io.metastore.internal.tls.SubjectAltNames;
import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.CertificateFiles;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the TLS flags for both client and peer listeners. */
final class TlsOptions {

    private TlsOptions() {}

    /** Returns the hosts that a self-signed certificate for these URLs must cover. */
    static List<String> hosts(List<URI> urls) {
        return urls.stream().map(TlsOptions::host).distinct().toList();
    }

    static boolean isTls(URI url) {
        return "https".equals(url.getScheme()) || "unixs".equals(url.getScheme());
    }

    /** A Unix socket has no host, so it maps to localhost. */
    private static String host(URI url) {
        return url.getHost() == null ? "localhost" : bare(url.getHost());
    }

    private static String bare(String host) {
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    static @Nullable Path path(Options options, Flag flag) {
        return options.get(flag).isEmpty() ? null : Path.of(options.get(flag));
    }

    /** Returns the certificate and key, or null unless both are set. */
    static @Nullable CertificateFiles certificate(
            Options options, Flag certificateFlag, Flag keyFlag, List<String> problems) {
        Path certificate = path(options, certificateFlag);
        Path key = path(options, keyFlag);
        if (certificate != null && key != null) {
            return new CertificateFiles(certificate, key);
        }
        if (certificate != null || key != null) {
            problems.add("--%s and --%s must both be present or both absent"
                    .formatted(certificateFlag.flagName(), keyFlag.flagName()));
        }
        return null;
    }

    /** Returns the allowed names. As in etcd, setting both host names and common names is an error. */
    static AllowedNames allowed(Options options, Flag hostNames, Flag commonNames, Flag uris, List<String> problems) {
        AllowedNames allowed =
                new AllowedNames(list(options, hostNames), list(options, commonNames), list(options, uris));
        for (String uri : allowed.uris()) {
            if (!SubjectAltNames.hasScheme(uri)) {
                problems.add("--%s: expected a URI such as spiffe://example.org/etcd, found \"%s\""
                        .formatted(uris.flagName(), uri));
            }
        }
        if (!allowed.hosts().isEmpty() && !allowed.commonNames().isEmpty()) {
            problems.add("AllowedCNs and AllowedHostnames are mutually exclusive (cns=%s, hostnames=%s)"
                    .formatted(allowed.commonNames(), allowed.hosts()));
        }
        return allowed;
    }

    static List<String> list(Options options, Flag flag) {
        return items(options.get(flag));
    }

    /** Splits at commas, and drops blank items. */
    static List<String> items(String list) {
        return Stream.of(list.split(","))
                .map(String::trim)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    /** Returns JDK protocol names. etcd accepts only these two versions (etcd: client/pkg/tlsutil/versions.go). */
    static List<String> versions(Options options, List<String> problems) {
        List<String> known = List.of("TLS1.2", "TLS1.3");
        String least = options.get(Flag.TLS_MIN_VERSION);
        String greatest = options.get(Flag.TLS_MAX_VERSION);
        int from = least.isEmpty() ? 0 : known.indexOf(least);
        int to = greatest.isEmpty() ? known.size() - 1 : known.indexOf(greatest);
        if (from < 0 || to < 0) {
            problems.add("unexpected TLS version \"%s\" (must be one of: TLS1.2, TLS1.3)"
                    .formatted(from < 0 ? least : greatest));
            return List.of();
        }
        if (from > to) {
            problems.add("min version (%s) is greater than max version (%s)".formatted(least, greatest));
            return List.of();
        }
        if (from == 1 && !options.get(Flag.CIPHER_SUITES).isEmpty()) {
            problems.add("cipher suites cannot be configured when only TLS1.3 is enabled");
        }
        return known.subList(from, to + 1).stream()
                .map(version -> version.replace("TLS", "TLSv"))
                .toList();
    }
}
