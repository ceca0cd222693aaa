package io.metastore.server.internal.features.backup.continuous;

import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.store.BackupStorage;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.storage.internal.Fsync;
import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subdirectory of the backup directory that only this member writes. It is named after a random ID in the data
 * directory, because a restored or unrelated cluster can have the same names, cluster ID and member IDs.
 */
public final class MemberDirectory {
    /** Holds the creation time of the newest chain with a snapshot, so that its loss is noticed. */
    public static final String LATEST_CHAIN = "00-latest-chain";

    private static final Logger LOG = LoggerFactory.getLogger(MemberDirectory.class);
    private static final String ID_FILE = "backup-id";
    private static final DateTimeFormatter CHAIN_TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final Pattern MEMBER_NAME = Pattern.compile(".*-[0-9a-f]{16}");
    private static final Pattern CHAIN_NAME = Pattern.compile("\\d{8}T\\d{6}\\.\\d{3}Z");

    private final BackupStorage storage;
    private final Location root;
    private final Location path;
    private final long initialId;
    private final SpaceGuard memberDisks;
    private final PositionFile positionFile;
    private final Location originFile;
    private final BackupAge age;
    private final Overwrites overwrites = new Overwrites();

    /** Does not access the storage. */
    public MemberDirectory(
            BackupStorage storage, String memberName, long initialId, Path memberData, SpaceGuard memberDisks)
            throws IOException {
        this.storage = storage;
        this.root = storage.root();
        this.path = root.resolve(prefixOf(memberName) + id(memberData));
        this.initialId = initialId;
        this.memberDisks = memberDisks;
        this.positionFile = new PositionFile(memberData);
        this.age = new BackupAge(memberData);
        this.originFile = Origin.fileIn(memberData);
    }

    private static String prefixOf(String memberName) {
        return memberName.replaceAll("[^\\w.-]", "_") + "-";
    }

    /** Whether a member of that name has written one of {@link #membersIn}. */
    public static boolean belongsTo(Location directory, String memberName) {
        return directory.name().replaceFirst("[0-9a-f]{16}$", "").equals(prefixOf(memberName));
    }

    private static String id(Path memberData) throws IOException {
        Path file = memberData.resolve(ID_FILE);
        String id = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
        if (!id.matches("[0-9a-f]{16}")) {
            id = HexFormat.of().toHexDigits(new SecureRandom().nextLong());
            Location.of(file).write(id.getBytes(StandardCharsets.ISO_8859_1));
        }
        return id;
    }

    public Location path() {
        return path;
    }

    public long initialId() {
        return initialId;
    }

    public PositionFile positionFile() {
        return positionFile;
    }

    public BackupAge age() {
        return age;
    }

    public Overwrites overwrites() {
        return overwrites;
    }

    public Marker origin() {
        Marker none = new Marker(Map.of());
        try {
            return Marker.read(originFile).orElse(none);
        } catch (IOException failure) {
            LOG.warn("cannot read the origin of the restored member path={} error={}", originFile, failure.toString());
            return none;
        }
    }

    public static String chainName(Instant created) {
        return CHAIN_TIME.format(created);
    }

    /** Returns 0 for a renamed chain. */
    static long createdMillis(Location chain) {
        try {
            return CHAIN_TIME.parse(chain.name(), Instant::from).toEpochMilli();
        } catch (DateTimeException renamed) {
            return 0;
        }
    }

    public void markLatest(Location chain) throws IOException {
        overwrites.write(path.resolve(LATEST_CHAIN), chain.name(), new Marker(Map.of("time", createdMillis(chain))));
    }

    /** Never creates the parent of the backup directory, whose absence suggests an unmounted volume. */
    public Location createChain(Instant now) throws IOException {
        Location chain = path.resolve(chainName(now));
        Path local = chain.localPath().orElse(null);
        if (local == null) {
            return chain; // object storage has no directories
        }
        for (Path directory :
                List.of(root.localPath().orElseThrow(), path.localPath().orElseThrow())) {
            try {
                create(directory);
            } catch (FileAlreadyExistsException exists) {
                if (!Files.isDirectory(directory)) {
                    throw new IOException("not a directory: " + directory, exists);
                }
            }
        }
        requireSpace(0);
        create(local);
        return chain;
    }

    /** Whether a file is gone although its volume is mounted. */
    public boolean isDeleted(Location file) throws IOException {
        // The volume may come or go between the checks.
        return isMounted(root) && !file.exists() && isMounted(root);
    }

    public void requireMounted() throws IOException {
        requireMounted(root);
    }

    public static void requireMounted(Location root) throws IOException {
        if (!isMounted(root)) {
            throw new IOException(
                    "the parent directory of " + root + " does not exist; mount its volume, or create it");
        }
    }

    /** The backup directory may be a link into its volume. */
    private static boolean isMounted(Location root) {
        return root.localPath().filter(Files::isSymbolicLink).map(Files::exists).orElse(true)
                && root.parent().localPath().map(Files::isDirectory).orElse(true);
    }

    public List<Location> chains() throws IOException {
        return chainsIn(path);
    }

    /** The directories of the other members, of any cluster, that share the backup directory. */
    public List<Location> neighbors() throws IOException {
        return membersIn(root).stream().filter(other -> !other.equals(path)).toList();
    }

    public static List<Location> membersIn(Location root) throws IOException {
        return directoriesIn(root, MEMBER_NAME);
    }

    public static List<Location> chainsIn(Location path) throws IOException {
        return directoriesIn(path, CHAIN_NAME);
    }

    private static List<Location> directoriesIn(Location parent, Pattern name) throws IOException {
        return parent.localPath().map(Files::isDirectory).orElse(true)
                ? parent.list().directories().stream()
                        .filter(child -> name.matcher(child.name()).matches())
                        .toList()
                : List.of();
    }

    public void requireSpace(long bytes) throws IOException {
        if (path.localPath().isPresent()
                && !memberDisks.canSpare(path.localPath().get(), bytes)) {
            throw new IOException("the disk is nearly full, and its free space is reserved for the member's data");
        }
    }

    public void close() {
        storage.close();
    }

    private static void create(Path directory) throws IOException {
        Files.createDirectory(directory, OwnerOnly.directory(directory));
        Fsync.force(directory.resolveSibling("."));
    }
}
