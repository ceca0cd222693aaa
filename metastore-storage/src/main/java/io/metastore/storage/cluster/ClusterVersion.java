package io.metastore.storage.cluster;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A cluster version: major and minor, without patch (etcd: server/etcdserver/cluster_util.go,
 * convertToClusterVersion).
 */
public record ClusterVersion(long major, long minor) {
    /** Matches major.minor, or a full version as go-semver parses it. Only major and minor are used. */
    private static final Pattern FORMAT = Pattern.compile(
            "([0-9]{1,18})\\.([0-9]{1,18})(?:\\.[0-9]{1,18}(?:-[0-9A-Za-z.-]*)?(?:\\+[0-9A-Za-z.-]*)?)?");

    /**
     * Parses a version such as "3.6" or "3.6.1"; empty if it is malformed.
     */
    public static Optional<ClusterVersion> parse(String text) {
        Matcher matcher = FORMAT.matcher(text);
        return matcher.matches()
                ? Optional.of(new ClusterVersion(Long.parseLong(matcher.group(1)), Long.parseLong(matcher.group(2))))
                : Optional.empty();
    }

    /**
     * Whether this version can be downgraded to the target (etcd: version/downgrade.go,
     * allowedDowngradeVersion).
     */
    public boolean mayGoBackTo(ClusterVersion target) {
        return target.major == major && target.minor == minor - 1;
    }

    /**
     * The replicated form, such as "3.6.0".
     */
    public String full() {
        return brief() + ".0";
    }

    /**
     * The form reported to clients, such as "3.6".
     */
    public String brief() {
        return major + "." + minor;
    }
}
