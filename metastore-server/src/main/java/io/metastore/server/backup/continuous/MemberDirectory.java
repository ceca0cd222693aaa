package io.metastore.server.backup.continuous;

import io.metastore.server.data.SpaceGuard;
import io.metastore.storage.internal.Fsync;
import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The subdirectory of the backup directory that only this member writes. It is named after a random ID in the data
 * directory, because a restored or unrelated cluster can have the same names, cluster ID and member IDs.
 */
final class MemberDirectory {
    private static final String ID_FILE = "backup-id";
    private static final DateTimeFormatter CHAIN_TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final Pattern CHAIN_NAME = Pattern.compile("\\d{8}T\\d{6}\\.\\d{3}Z");

    private final Path root;
    private final Path path;
    private final SpaceGuard memberDisks;
    private final PositionFile positionFile;

    /** Does not access {@code root}. */
    MemberDirectory(Path root, String memberName, Path memberData, SpaceGuard memberDisks) throws IOException {
        this.root = root;
        this.path = root.resolve(memberName.replaceAll("[^\\w.-]", "_") + "-" + id(memberData));
        this.memberDisks = memberDisks;
        this.positionFile = new PositionFile(memberData);
    }

    private static String id(Path memberData) throws IOException {
        Path file = memberData.resolve(ID_FILE);
        String id = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
        if (!id.matches("[0-9a-f]{16}")) {
            id = HexFormat.of().toHexDigits(new SecureRandom().nextLong());
            try (AtomicFile out = new AtomicFile(memberData, ID_FILE)) {
                out.write(StandardCharsets.ISO_8859_1.encode(id));
                out.publish(ID_FILE);
            }
        }
        return id;
    }

    Path path() {
        return path;
    }

    PositionFile positionFile() {
        return positionFile;
    }

    /** Never creates the parent of the backup directory, whose absence suggests an unmounted volume. */
    Path createChain(Instant now) throws IOException {
        for (Path directory : List.of(root, path)) {
            try {
                create(directory);
            } catch (FileAlreadyExistsException exists) {
                if (!Files.isDirectory(directory)) {
                    throw new IOException("not a directory: " + directory, exists);
                }
            }
        }
        requireSpace(0);
        return create(path.resolve(CHAIN_TIME.format(now)));
    }

    /** Whether a file is gone although its volume is mounted. */
    boolean isDeleted(Path file) {
        // The volume may come or go between the checks.
        return isMounted() && Files.notExists(file) && isMounted();
    }

    void requireMounted() throws IOException {
        if (!isMounted()) {
            throw new IOException("the parent directory of " + root + " does not exist");
        }
    }

    private boolean isMounted() {
        return Files.isDirectory(root.resolveSibling("."));
    }

    List<Path> chains() throws IOException {
        return Files.isDirectory(path)
                ? Chain.list(path).stream()
                        .filter(chain -> CHAIN_NAME
                                .matcher(String.valueOf(chain.getFileName()))
                                .matches())
                        .toList()
                : List.of();
    }

    void requireSpace(long bytes) throws IOException {
        if (!memberDisks.canSpare(path, bytes)) {
            throw new IOException("the disk is nearly full, and its free space is reserved for the member's data");
        }
    }

    private static Path create(Path directory) throws IOException {
        Files.createDirectory(directory, OwnerOnly.directory(directory));
        Fsync.force(directory.resolveSibling("."));
        return directory;
    }
}
