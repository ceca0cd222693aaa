package io.metastore.server.internal.base.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.server.data.StartException;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.internal.AtomicFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.zip.CRC32C;

/**
 * The cluster and member that own a data directory. Written and fsynced before the member first votes or serves.
 *
 * <p>The file's format is the {@link FeatureLevel} that a binary needs for the directory. Every release checks it before
 * it opens the state.
 */
public record Identity(long clusterId, long memberId) {
    /** Since format 2, the Raft log identifies members by ID. */
    private static final int OLDEST_FORMAT = 2;

    /** The format of a restored or imported directory until its first start. It identifies an unused restore. */
    public static final int NEVER_STARTED = 2;

    public record Stored(Identity identity, int format) {}

    /**
     * Reads the identity of an initialized directory.
     * @throws StartException if it is corrupt or has an unsupported format
     */
    public static Identity read(DataDirectory directory) throws StartException {
        return load(directory).identity;
    }

    /** Reads the level that an initialized directory is marked with. */
    public static int levelOf(DataDirectory directory) throws StartException {
        return load(directory).format;
    }

    private static Stored load(DataDirectory directory) throws StartException {
        return load(directory.identityFile());
    }

    /** Reads an identity file without opening its directory. */
    public static Stored load(Path file) throws StartException {
        try {
            Properties properties = new Properties();
            String text = Files.readString(file, UTF_8);
            properties.load(new StringReader(text));
            int format = Integer.parseInt(properties.getProperty("format", ""));
            if (format > FeatureLevel.supported()) {
                throw new StartException(String.format(
                        Locale.ROOT,
                        "%1$s has format %2$d, this version supports formats up to %3$d: start it with a newer version. To roll back, first run etcdctl downgrade enable level-%3$d on that version, or call Admin.holdFeatureLevel(%3$d) in an embedded member",
                        file,
                        format,
                        FeatureLevel.supported()));
            }
            if (format < OLDEST_FORMAT) {
                throw new StartException(String.format(
                        Locale.ROOT,
                        "%s has format %d, this version supports formats from %d: its raft log names "
                                + "members by address",
                        file,
                        format,
                        OLDEST_FORMAT));
            }
            Identity identity = new Identity(
                    Long.parseUnsignedLong(properties.getProperty("cluster-id", ""), 16),
                    Long.parseUnsignedLong(properties.getProperty("member-id", ""), 16));
            // Earlier versions wrote no checksum. A truncated file has none either, and may end in a partial ID.
            if (!text.endsWith("\n")
                    || !properties.getProperty("checksum", identity.checksum()).equals(identity.checksum())) {
                throw new StartException("identity file %s is damaged: truncated or checksum mismatch".formatted(file));
            }
            return new Stored(identity, format);
        } catch (IOException | IllegalArgumentException corrupt) {
            throw new StartException("identity file %s is damaged: %s".formatted(file, corrupt.getMessage()), corrupt);
        }
    }

    /**
     * Writes and fsyncs the identity of a new directory.
     */
    public void write(DataDirectory directory) throws StartException {
        write(directory, FeatureLevel.supported());
    }

    /** Atomically marks the directory with a feature level. */
    public void write(DataDirectory directory, int level) throws StartException {
        String text = String.format(
                Locale.ROOT,
                "format=%d%ncluster-id=%x%nmember-id=%x%nchecksum=%s%n",
                level,
                clusterId,
                memberId,
                checksum());
        Path file = directory.identityFile();
        try {
            EtcdGuard.install(directory.root(), !directory.isFounded());
            try (AtomicFile out = new AtomicFile(file)) {
                out.writeAll(text.getBytes(UTF_8));
                out.commit();
            }
        } catch (IOException failure) {
            throw new StartException("cannot write identity file %s: %s".formatted(file, failure), failure);
        }
    }

    /** Detects a flipped bit, which could turn an ID into another valid ID. */
    private String checksum() {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(clusterId)
                .putLong(memberId)
                .flip());
        return Long.toHexString(crc.getValue());
    }

    /** The cluster ID derives from the IDs of the initial members, so it shows whether this member was the only one. */
    public boolean wasFoundedAloneBy(long member) {
        return ClusterIds.ofCluster(List.of(member)) == clusterId;
    }
}
