package io.metastore.server.internal.features.backup.continuous;

import com.google.common.hash.Hashing;
import io.metastore.server.internal.features.backup.store.Location;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Locale;
import java.util.Map;

/**
 * Identifies one member's linear history. A chain inherits it only if the member proves that it has applied the end of
 * the previous chain, so a wiped, restored or rolled-back member gets a new one.
 *
 * @param beganMillis when the history began; 0 if unknown
 * @param recorded false for a chain of an earlier release, whose ID is derived from its path
 */
public record Lineage(long id, long beganMillis, boolean recorded) {
    private static final String LINK = "00-peer-";

    public static Lineage create(long beganMillis) {
        return new Lineage(new SecureRandom().nextLong() | 1, beganMillis, true);
    }

    /**
     * Returns the lineage of a chain.
     *
     * @param origin the fields of the chain's {@link Chain#ORIGIN} file
     */
    public static Lineage of(Location chain, Map<String, Long> origin) {
        Long id = origin.get("lineage");
        String path = chain.parent().name() + "/" + chain.name();
        return id == null
                ? new Lineage(
                        Hashing.sha256()
                                .hashString(path, StandardCharsets.UTF_8)
                                .asLong(),
                        MemberDirectory.createdMillis(chain),
                        false)
                : new Lineage(id, origin.getOrDefault("began", 0L), true);
    }

    public Lineage inherited() {
        return new Lineage(id, beganMillis, true);
    }

    public Map<String, Long> fields() {
        return recorded ? Map.of("lineage", id, "began", beganMillis) : Map.of();
    }

    /** The name of the file which records that two lineages had a log entry in common. */
    public String linkTo(Lineage other) {
        return String.format(Locale.ROOT, "%s%016x-%016x", LINK, Math.min(id, other.id), Math.max(id, other.id));
    }

    public static boolean isLink(Location file) {
        return file.name().startsWith(LINK);
    }
}
