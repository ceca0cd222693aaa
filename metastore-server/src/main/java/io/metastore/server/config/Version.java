package io.metastore.server.config;

import io.metastore.storage.cluster.FeatureLevel;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** The versions that the server reports. */
public final class Version {
    /** The etcd release that the server implements. Clients use it to detect features. */
    public static final String ETCD = "3.7.5";
    /** The cluster version, unless a downgrade is enabled. */
    public static final String CLUSTER = "3.7.0";
    /** The etcd storage schema of backups until a cluster version is committed. */
    private static final String STORAGE = "3.7.0";

    private static final String COMMIT = readCommit();

    private Version() {}

    /**
     * Returns the etcd storage schema of backups, which follows the cluster version. The 3.6 and 3.7 schemas have the
     * same content (etcd: server/storage/schema/schema.go).
     *
     * @param clusterVersion empty if none is committed yet
     */
    public static String storage(String clusterVersion) {
        return clusterVersion.isEmpty() ? STORAGE : clusterVersion;
    }

    /** Returns etcd's four {@code --version} lines, which tools parse. */
    public static String text() {
        return "etcd Version: %s%nGit SHA: none%nGo Version: none (MetaStore)%nGo OS/Arch: %s/%s%n"
                .formatted(ETCD, word("os.name"), word("os.arch"));
    }

    /** Returns the extra lines with MetaStore's release, commit and feature level. */
    public static String ownText() {
        return "MetaStore Version: %s%nMetaStore Commit: %s%nFeature Level: %s%n"
                .formatted(release(), commit(), FeatureLevel.supported());
    }

    /** Returns the abbreviated Git commit of this build, or "unknown". */
    public static String commit() {
        return COMMIT;
    }

    /** The build fills the resource in a checkout, and {@code git archive} does in a source archive. */
    private static String readCommit() {
        try (InputStream in = Version.class.getResourceAsStream("commit")) {
            String text = in == null ? "" : new String(in.readAllBytes(), StandardCharsets.US_ASCII).strip();
            return text.matches("[0-9a-f]{40,}") ? text.substring(0, 8) : "unknown";
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Returns MetaStore's release, which is read from the jar manifest. */
    public static String release() {
        String release = Version.class.getPackage().getImplementationVersion();
        return release == null ? "unknown" : release;
    }

    private static String word(String property) {
        return System.getProperty(property, "unknown").toLowerCase(Locale.ROOT).replace(' ', '-');
    }
}
