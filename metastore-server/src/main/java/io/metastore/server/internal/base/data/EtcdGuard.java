package io.metastore.server.internal.base.data;

import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes etcd's data directories, and keeps etcd out of MetaStore's, where it would serve an empty store.
 *
 * <p>etcd creates the directory {@code member/snap} before it writes anything, wherever its WAL is, and exits if it cannot
 * (etcd: etcdserver/bootstrap.go, bootstrapSnapshot). A regular file of that name therefore stops it.
 *
 * <p>Scripts test {@code member/wal} to learn whether a member has data, and empty it to reset the member. It has a placeholder, whose
 * absence shows such a reset. There is none for {@code member/snap/db}, which scripts copy as a backup.
 */
final class EtcdGuard {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdGuard.class);
    private static final String SNAP = "snap";
    private static final String WAL = "wal";
    private static final String PLACEHOLDER = "placeholder.wal";

    /** Exists once the placeholder does. Earlier releases left {@code member/wal} empty. */
    private static final String HAS_PLACEHOLDER = "wal-marked";

    /** The placeholder's modification time. A clean-up by age then spares it, as it spares etcd's current segment. */
    private static final FileTime NEVER_OLD = FileTime.from(Instant.parse("2100-01-01T00:00:00Z"));

    private EtcdGuard() {}

    /** Whether etcd has written to this member directory. */
    static boolean hasEtcdData(Path member) {
        return !isInstalled(member) && (hasFiles(member.resolve(SNAP)) || hasFiles(member.resolve(WAL)));
    }

    /** Ignores subdirectories, such as the {@code lost+found} of a volume. An unreadable directory may have files. */
    private static boolean hasFiles(Path directory) {
        if (!Files.exists(directory)) {
            return false;
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.anyMatch(entry -> !Files.isDirectory(entry) && !entry.endsWith(PLACEHOLDER));
        } catch (IOException | UncheckedIOException unreadable) {
            return true;
        }
    }

    /** Whether someone has emptied or deleted {@code member/wal}, which resets an etcd. */
    static boolean isReset(Path member) {
        return Files.exists(member.resolve(HAS_PLACEHOLDER)) && Files.notExists(placeholderIn(member));
    }

    static Path placeholderIn(Path member) {
        return member.resolve(WAL).resolve(PLACEHOLDER);
    }

    private static boolean isInstalled(Path member) {
        return Files.isRegularFile(member.resolve(SNAP));
    }

    /**
     * Makes etcd fail on this member directory. The files are empty, so they fit on a full disk.
     *
     * @param isNew whether the directory has no member yet, so that no reset can be pending
     */
    static void install(Path member, boolean isNew) throws IOException {
        boolean reset = !isNew && isReset(member);
        if (!isInstalled(member)) {
            if (hasEtcdData(member)) {
                moveEtcdDataAside(member);
            }
            Files.deleteIfExists(member.resolve(SNAP));
            Files.createFile(member.resolve(SNAP));
            Fsync.force(member);
        }
        if (reset) {
            return;
        }
        try {
            if (!Files.exists(placeholderIn(member))) {
                DataFiles.createDurably(member.resolve(WAL));
                Files.createFile(placeholderIn(member));
                Fsync.force(member.resolve(WAL));
            }
            if (!Files.exists(member.resolve(HAS_PLACEHOLDER))) {
                Files.createFile(member.resolve(HAS_PLACEHOLDER));
            }
            Files.setLastModifiedTime(placeholderIn(member), NEVER_OLD);
        } catch (IOException failure) { // a member must start on a full disk
            LOG.warn("cannot set up member/wal, which k3s and RKE2 look for error={}", failure.toString());
        }
    }

    /** etcd ran here before the directory had a guard. Clients may have written to it, so its files are kept. */
    private static void moveEtcdDataAside(Path member) throws IOException {
        Path quarantineDir = Files.createTempDirectory(member, "etcd-");
        Path etcdMember = Files.createDirectory(quarantineDir.resolve("member"));
        if (!isReset(member)) {
            Files.deleteIfExists(member.resolve(HAS_PLACEHOLDER)); // the placeholder moves too
        }
        for (String name : List.of(WAL, SNAP)) {
            if (Files.exists(member.resolve(name))) {
                Files.move(member.resolve(name), etcdMember.resolve(name));
            }
        }
        Fsync.force(etcdMember);
        Fsync.force(quarantineDir);
        LOG.warn(
                "etcd was started on this data directory; its data is not served and was moved aside dir={}",
                quarantineDir);
    }
}
