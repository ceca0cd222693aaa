package io.metastore.server.internal.member.timeline;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.internal.AtomicFile;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Stores a member's {@link TimelineClaim}, as one line that ends with its CRC32C. The state is not enough: a
 * crash can lose it, and the log is replayed only after the member has accepted a leader.
 */
public record TimelineFile(Path file) {
    /** Null below level 4, where the file can be stale, because an older release may have run here. */
    public static @Nullable TimelineClaim validIn(DataDirectory data) throws StartException {
        return Identity.levelOf(data) >= FeatureLevel.HISTORY_IDENTITY ? new TimelineFile(data.history()).read() : null;
    }

    /** Null if there is no file. */
    public @Nullable TimelineClaim read() throws StartException {
        if (!Files.exists(file)) {
            return null;
        }
        try {
            String text = Files.readString(file, US_ASCII);
            TimelineClaim claim = TimelineClaim.decode(text.substring(0, Math.max(0, text.indexOf(' '))));
            if (!text.equals(lineOf(claim))) {
                throw new IOException("checksum mismatch");
            }
            return claim;
        } catch (IOException | IllegalArgumentException corrupt) {
            throw new StartException(
                    "history file %s is damaged: %s; copy it from a member of the same cluster, or replace this member"
                            .formatted(file, corrupt.getMessage()),
                    corrupt);
        }
    }

    /** Durably replaces the file, or deletes it for null. */
    void write(@Nullable TimelineClaim claim) throws IOException {
        if (claim == null) {
            if (Files.deleteIfExists(file)) {
                Fsync.force(file.resolveSibling("."));
            }
            return;
        }
        AtomicFile.replace(file, lineOf(claim).getBytes(US_ASCII));
    }

    private static String lineOf(TimelineClaim claim) {
        CRC32C crc = new CRC32C();
        crc.update(claim.encode().getBytes(US_ASCII));
        return claim.encode() + " " + Long.toHexString(crc.getValue()) + "\n";
    }
}
