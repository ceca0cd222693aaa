package io.metastore.server.internal.base.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/**
 * Why a member must not start on its data again. The file of that name records it, because the peer that reported it may be
 * down at the next start. The file has the reason, for the operator.
 */
public enum StopMark {
    NONE,
    /** The member had served with earlier data, or its new cluster has met one with data. */
    LOST,
    /** The cluster has removed the member. */
    REMOVED,
    /** Other members continue another history. The directory may have the only copy of some writes. */
    SUPERSEDED;

    public static StopMark of(DataDirectory data) {
        for (StopMark mark : values()) {
            if (mark != NONE && Files.exists(mark.fileIn(data))) {
                return mark;
            }
        }
        return NONE;
    }

    /** The marks that keep a member directory from starting, each with its reason, which may be empty. Takes no lock. */
    public static Map<StopMark, String> reasonsIn(Path member) throws IOException {
        Map<StopMark, String> reasons = new EnumMap<>(StopMark.class);
        for (StopMark mark : values()) {
            if (mark != NONE && Files.exists(mark.fileIn(member))) {
                String text = new String(Files.readAllBytes(mark.fileIn(member)), UTF_8);
                reasons.put(mark, text.lines().findFirst().orElse(""));
            }
        }
        return reasons;
    }

    /** Durably deletes the marks that {@code --force-new-cluster} overrides. */
    public static void clear(DataDirectory data) throws IOException {
        Files.deleteIfExists(REMOVED.fileIn(data));
        Files.deleteIfExists(SUPERSEDED.fileIn(data));
        Fsync.force(data.root());
    }

    public Path fileIn(DataDirectory data) {
        return fileIn(data.root());
    }

    public String fileName() {
        return name().toLowerCase(Locale.ROOT);
    }

    private Path fileIn(Path member) {
        return member.resolve(fileName());
    }

    /** Durably records the mark, unless it is {@link #NONE}. */
    public void store(DataDirectory data, String reason) throws IOException {
        if (this != NONE && !Files.exists(fileIn(data))) {
            // A full disk may still take an empty file.
            Files.write(fileIn(data), new byte[0]);
            Fsync.force(data.root());
            Files.writeString(fileIn(data), reason + "\n", UTF_8);
        }
    }
}
