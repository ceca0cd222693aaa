package io.metastore.server.internal.base.data;

import io.metastore.server.data.StartException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Catches a restore into another directory than the member's, such as the root of its volume. The member would start
 * empty beside the restored data.
 */
public final class MisplacedRestore {
    private static final Logger LOG = LoggerFactory.getLogger(MisplacedRestore.class);
    private static final int MAX_ENTRIES = 256;

    private MisplacedRestore() {}

    /**
     * Looks above, beside and below a data directory that has no data. Independent members may share a parent directory,
     * so anything but an unused restore in the parent itself is only a warning, as long as the start is not automatic.
     *
     * @param automatic whether the member runs with {@code --initial-cluster-state=auto}
     */
    public static void check(Path dataDir, boolean automatic) throws StartException {
        Path own = dataDir.toAbsolutePath().normalize();
        Path parent = own.getParent();
        if (parent == null || Files.exists(identityIn(own)) || DataDirectory.belongsToEtcd(own)) {
            return;
        }
        if (isUnusedRestore(parent)
                || Files.exists(DataDirectory.restoreDirectory(parent).resolve("member"))) {
            report(own, parent, true);
        } else if (Files.exists(identityIn(parent)) || DataDirectory.belongsToEtcd(parent)) {
            report(own, parent, automatic);
        }
        for (Path other :
                Stream.concat(entries(parent).stream(), entries(own).stream()).toList()) {
            if (isUnusedRestore(other)) {
                report(own, other, automatic);
            }
        }
    }

    private static void report(Path own, Path other, boolean refuses) throws StartException {
        if (refuses) {
            throw new StartException(String.format(
                    "data directory %1$s is empty, but %2$s holds restored or earlier data: set --data-dir=%2$s, or"
                            + " move %3$s into %1$s. To start empty, move that data elsewhere",
                    own, other, other.resolve("member")));
        }
        LOG.warn(
                "starting empty, although another directory holds restored or earlier data dir={} other={}",
                own,
                other);
    }

    /** A restored directory gets its feature level at its first start. */
    private static boolean isUnusedRestore(Path directory) {
        try {
            return Files.exists(directory.resolve("member").resolve("restored-from"))
                    && Identity.load(identityIn(directory)).format() == Identity.NEVER_STARTED;
        } catch (StartException unreadable) {
            LOG.debug("cannot read the identity of a restored directory dir={}", directory, unreadable);
            return false;
        }
    }

    private static Path identityIn(Path directory) {
        return directory.resolve("member").resolve("identity");
    }

    private static List<Path> entries(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.limit(MAX_ENTRIES).toList();
        } catch (IOException | UncheckedIOException missingOrDenied) {
            return List.of();
        }
    }
}
