package io.metastore.raft.internal.snapshot;

import io.metastore.raft.DiskReserve;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files of a snapshot transfer across failures and restarts, so that the next transfer resumes. Their content
 * is untrusted until {@link RemoteSnapshot#copy} has verified it. jraft never runs two transfers, or a transfer and a
 * save, concurrently.
 */
final class SnapshotDownloads {
    private static final Logger log = LoggerFactory.getLogger(SnapshotDownloads.class);

    /** For the manifest, and the metadata of the state that is opened from the snapshot. */
    static final long MARGIN_BYTES = 2 << 20;

    static final class NoSpaceException extends RemoteSnapshot.UnavailableException {
        private static final long serialVersionUID = 1;

        NoSpaceException(String detail) {
            super(detail);
        }
    }

    private final Path snapshots;
    private final Path directory;
    private final Predicate<String> immutable;

    private final LongSupplier freeBytes;

    SnapshotDownloads(Path snapshots, Predicate<String> immutable) {
        this(snapshots, immutable, snapshots.toFile()::getUsableSpace);
    }

    SnapshotDownloads(Path snapshots, Predicate<String> immutable, LongSupplier freeBytes) {
        this.freeBytes = freeBytes;
        this.snapshots = snapshots;
        this.directory = snapshots.resolveSibling("download");
        this.immutable = immutable;
    }

    /** Returns the download path for each file of the manifest, and deletes all other downloads. */
    Map<String, Path> prepare(SnapshotManifest manifest) throws IOException {
        Map<String, Path> paths = new TreeMap<>();
        manifest.files().forEach((name, content) -> {
            long version = immutable.test(name) ? 0 : manifest.index();
            String identity = version + " " + content.length() + " " + content.crc() + " " + name;
            paths.put(
                    name,
                    directory.resolve(UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8))
                            .toString()));
        });
        Files.createDirectories(directory);
        deleteExcept(Set.copyOf(paths.values()));
        Optional<Path> local = SnapshotFiles.newest(snapshots);
        if (local.isPresent()) {
            SnapshotFiles.manifestEntriesOf(local.get()).forEach((name, content) -> {
                Path path = paths.get(name);
                if (path != null
                        && immutable.test(name)
                        && content.equals(manifest.files().get(name))) {
                    link(path, local.get().resolve(name), content.length());
                }
            });
        }
        return paths;
    }

    /** Refuses a download that would fill the disk, which stops the member. The leader tries again. */
    void requireSpace(SnapshotManifest manifest, Map<String, Path> paths) throws NoSpaceException {
        long missing = manifest.bytes()
                - paths.values().stream()
                        .mapToLong(path -> path.toFile().length())
                        .sum();
        long free = freeBytes.getAsLong();
        if (free < missing + MARGIN_BYTES) {
            throw new NoSpaceException(String.format(
                    Locale.ROOT,
                    "the snapshot needs %d bytes of free space in %s, but %d are free",
                    missing + MARGIN_BYTES,
                    snapshots,
                    free));
        }
    }

    /** Reuses a file that an earlier transfer installed. */
    private static void link(Path download, Path installed, long length) {
        try {
            // The download would append to an incomplete file, which the live database may share by a hard link.
            if (Files.notExists(download) && Files.size(installed) == length) {
                Files.createLink(download, installed);
            }
        } catch (IOException | UnsupportedOperationException e) {
            log.debug("cannot reuse {}, downloading it", installed, e);
        }
    }

    /** A transfer that has stopped must return the disk's reserve, even if the next one then starts over. */
    void discardIfShortOfSpace() {
        if (freeBytes.getAsLong() < DiskReserve.of(snapshots.toFile())) {
            discard();
        }
    }

    void discard() {
        try {
            if (Files.exists(directory)) {
                deleteExcept(Set.of());
                Files.delete(directory);
            }
        } catch (IOException e) {
            log.warn("cannot delete {}", directory, e);
        }
    }

    private void deleteExcept(Set<Path> kept) throws IOException {
        try (var files = Files.newDirectoryStream(directory, file -> !kept.contains(file))) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
    }
}
