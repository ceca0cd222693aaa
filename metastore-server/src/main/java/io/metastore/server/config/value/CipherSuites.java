package io.metastore.server.config.value;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The names that etcd's {@code --cipher-suites} takes: those that Go's crypto/tls knows (etcd:
 * client/pkg/tlsutil).
 * <p>As in Go the list applies to TLS 1.2; TLS 1.3 suites are all secure and always enabled.
 */
public final class CipherSuites {
    public static final List<String> TLS_1_3 =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

    /** Go's aliases for cipher suites. */
    private static final Map<String, String> OTHER_NAMES = Map.of(
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");

    private static final Set<String> TLS_1_2 = Set.of(
            "TLS_RSA_WITH_AES_128_CBC_SHA",
            "TLS_RSA_WITH_AES_256_CBC_SHA",
            "TLS_RSA_WITH_AES_128_CBC_SHA256",
            "TLS_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
            "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256");

    private static final Set<String> UNSUPPORTED = Set.of(
            "TLS_RSA_WITH_RC4_128_SHA",
            "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
            "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
            "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA");

    private CipherSuites() {}

    /** Whether etcd accepts this suite but MetaStore skips it. */
    public static boolean isUnsupported(String name) {
        return UNSUPPORTED.contains(name);
    }

    /**
     * Parses suite names and adds an error to {@code problems} for each unknown one.
     */
    public static List<String> parse(List<String> names, List<String> problems) {
        List<String> suites = new ArrayList<>();
        for (String name : names) {
            String suite = OTHER_NAMES.getOrDefault(name, name);
            if (TLS_1_2.contains(suite) || TLS_1_3.contains(suite)) {
                suites.add(suite);
            } else if (!isUnsupported(suite)) {
                problems.add("unexpected TLS cipher suite \"%s\"".formatted(name));
            }
        }
        // An empty result would enable the default suites, which the operator has excluded.
        if (!names.isEmpty() && UNSUPPORTED.containsAll(names)) {
            problems.add("--cipher-suites has only RC4 and 3DES suites, which are not supported; add an AES-GCM suite");
        }
        return suites;
    }
}
