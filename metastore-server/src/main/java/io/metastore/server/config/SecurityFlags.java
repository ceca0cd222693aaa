package io.metastore.server.config;

import java.util.List;
import java.util.stream.Stream;

/** Refuses the security flags that cannot take effect. An operator who sets one relies on it, so a warning is not enough. */
final class SecurityFlags {
    private static final List<Flag> CLIENT_CERTIFICATE = List.of(Flag.CERT_FILE, Flag.AUTO_TLS, Flag.TRUSTED_CA_FILE);

    private static final List<Flag> CLIENT_RESTRICTIONS = List.of(
            Flag.CLIENT_CERT_AUTH,
            Flag.CLIENT_CRL_FILE,
            Flag.CLIENT_CERT_ALLOWED_CN,
            Flag.CLIENT_CERT_ALLOWED_HOSTNAME,
            Flag.CLIENT_CERT_ALLOWED_URI);

    private static final List<Flag> PEER_RESTRICTIONS = List.of(
            Flag.PEER_CLIENT_CERT_AUTH,
            Flag.PEER_CRL_FILE,
            Flag.PEER_CERT_ALLOWED_CN,
            Flag.PEER_CERT_ALLOWED_HOSTNAME,
            Flag.PEER_CERT_ALLOWED_URI);

    private SecurityFlags() {}

    /** Whether it is one of etcd's flags that protect a member. */
    static boolean contains(Flag flag) {
        // Simple tokens protect as well as JWTs do, and Bitnami's chart always sets --auth-token.
        boolean inGroup =
                flag.group() == FlagGroup.SECURITY || (flag.group() == FlagGroup.AUTH && flag != Flag.AUTH_TOKEN);
        return inGroup && flag.effect().kind() != FlagEffect.Kind.NONE;
    }

    /** @param plaintextOnly whether the member has client or metrics URLs, and none of them uses TLS */
    static void checkClients(TypedOptions typed, boolean plaintextOnly) {
        // A standby also checks its source against the revocation lists.
        List<Flag> restrictions = CLIENT_RESTRICTIONS.stream()
                .filter(flag -> flag != Flag.CLIENT_CRL_FILE
                        || typed.options().get(Flag.STANDBY_OF).isEmpty())
                .toList();
        if (plaintextOnly) {
            refuse(
                    typed,
                    Stream.concat(CLIENT_CERTIFICATE.stream(), restrictions.stream())
                            .toList(),
                    "has no effect, because no client URL uses TLS: use https in --listen-client-urls");
        }
        if (typed.options().get(Flag.TRUSTED_CA_FILE).isEmpty()) {
            refuse(typed, restrictions, "requires --trusted-ca-file, which verifies client certificates");
        }
    }

    /** Peer URLs may still be http, because every member needs its certificates before the first one changes to https. */
    static void checkPeers(TypedOptions typed, boolean selfSigned, boolean hasCertificate) {
        if (selfSigned) {
            String reason = "has no effect with --peer-auto-tls, which verifies no peer: use --peer-cert-file instead";
            refuse(typed, PEER_RESTRICTIONS, reason);
            refuse(typed, List.of(Flag.PEER_TRUSTED_CA_FILE, Flag.PEER_CLIENT_CERT_FILE), reason);
        } else if (!hasCertificate) {
            refuse(typed, PEER_RESTRICTIONS, "requires --peer-cert-file and --peer-trusted-ca-file");
            refuse(typed, List.of(Flag.PEER_TRUSTED_CA_FILE, Flag.PEER_CLIENT_CERT_FILE), "requires --peer-cert-file");
        } else if (typed.options().get(Flag.PEER_TRUSTED_CA_FILE).isEmpty()) {
            refuse(typed, PEER_RESTRICTIONS, "requires --peer-trusted-ca-file, which verifies peer certificates");
        }
    }

    private static void refuse(TypedOptions typed, List<Flag> flags, String reason) {
        flags.stream()
                .filter(typed.options()::differsFromDefault)
                .forEach(flag -> typed.problems().add("--" + flag.flagName() + " " + reason));
    }
}
