package io.metastore.server.internal.member.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.metastore.server.internal.net.peer.ClusterKey;
import io.metastore.server.internal.net.peer.KeyExchange;
import io.metastore.storage.internal.AtomicFile;
import io.metastore.storage.internal.Fsync;
import io.metastore.storage.internal.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores a member's {@link ClusterKey}. No failure stops the member, because its peers send it the key again. */
public final class ClusterKeyFile {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterKeyFile.class);

    private final Path member;
    private final Path file;

    public ClusterKeyFile(Path dataDir) {
        this.member = dataDir.resolve("member");
        this.file = member.resolve("cluster-key");
    }

    /** An exchange with a new key, which stores nothing. */
    static KeyExchange unstored() {
        return new KeyExchange(newKey(), key -> {});
    }

    /**
     * Reads the key, or creates one.
     *
     * @param forced whether this start drops all other members, which must then not know the key
     */
    public KeyExchange open(boolean forced) {
        Optional<ClusterKey> stored = forced ? Optional.empty() : read();
        return new KeyExchange(stored.orElseGet(ClusterKeyFile::newKey), key -> {
            if (!stored.equals(Optional.of(key))) {
                write(key);
            }
        });
    }

    public void delete() throws IOException {
        if (Files.deleteIfExists(file)) {
            Fsync.force(member);
        }
    }

    private static ClusterKey newKey() {
        return ClusterKey.random(System.currentTimeMillis());
    }

    private Optional<ClusterKey> read() {
        try {
            return Optional.of(
                    ClusterKey.decode(Files.readString(file, US_ASCII).strip()));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (IOException | IllegalArgumentException corrupt) {
            LOG.warn(
                    "cannot read the cluster key; requesting it from the peers file={} error={}",
                    file,
                    corrupt.toString());
            return Optional.empty();
        }
    }

    private void write(ClusterKey key) {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
        try {
            Files.deleteIfExists(temporary);
            Files.createFile(temporary, OwnerOnly.file(temporary));
            try (AtomicFile out = new AtomicFile(file, temporary)) {
                out.writeAll((key.encode() + "\n").getBytes(US_ASCII));
                out.commit();
            }
        } catch (IOException failure) {
            LOG.warn("cannot store the cluster key file={} error={}", file, failure.toString());
        }
    }
}
