package io.metastore.server.internal.net.peer;

import io.metastore.server.internal.net.transport.ProtocolDetector;
import java.util.regex.Pattern;

/**
 * Adds the remedy to the cause of a TLS handshake that failed for lack of a CA. etcd replicates over a connection in either
 * direction, so its operators do not expect that a peer which still listens on http needs the CA.
 */
final class TrustRemedy {
    private static final String FLAGS = " with --peer-trusted-ca-file, --peer-cert-file and --peer-key-file."
            + " Every member needs them as long as any peer URL is https, also while you turn TLS on or off";

    private static final Pattern UNTRUSTED_ALERT =
            Pattern.compile("(?i)alert.*(bad_certificate|certificate_unknown|unknown_ca)");

    private TrustRemedy() {}

    /** For a connection that this member has opened. */
    static String forOutbound(String cause) {
        return cause.contains("signed by unknown authority")
                ? cause + "; if that is the peers' CA, restart this member" + FLAGS
                : cause;
    }

    /** Whether the handshake of a caller with a peer secret has failed because this member lacks that secret. */
    static boolean isAboutSecret(String cause) {
        return cause.equals(ProtocolDetector.NO_TLS)
                || UNTRUSTED_ALERT.matcher(cause).find();
    }

    /** Like {@link #forInbound}, on a member with a peer secret. */
    static String forInboundWithSecret(String cause) {
        return UNTRUSTED_ALERT.matcher(cause).find()
                ? cause + "; the caller has another peer secret, has certificates instead, or is no member"
                : cause;
    }

    /** For a connection that the caller has closed with an alert. Providers send the same alert for other rejections too. */
    static String forInbound(String cause) {
        if (cause.equals(ProtocolDetector.NO_TLS)) {
            return cause + "; if the caller has a peer secret, give this member the same --peer-secret-file";
        }
        return UNTRUSTED_ALERT.matcher(cause).find()
                ? cause + "; the caller has rejected this member's certificate, and logs why."
                        + " If it lacks the CA, restart that peer" + FLAGS
                : cause;
    }
}
