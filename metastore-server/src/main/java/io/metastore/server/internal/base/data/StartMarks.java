package io.metastore.server.internal.base.data;

import io.metastore.storage.internal.AtomicFile;
import io.metastore.storage.internal.Fsync;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The files {@code member/new}, {@code member/imported}, {@code member/forced}, {@code member/only-copy} and
 * {@code member/secret-required}, which tell a start what earlier starts have done. {@link StopMark} has the files that forbid a start.
 */
public final class StartMarks {
    private final Path member;

    public StartMarks(Path member) {
        this.member = member;
    }

    /**
     * Whether the member started without data and has never served, so that no peer has seen it.
     */
    public boolean isNew() {
        return Files.exists(newFile());
    }

    /**
     * Durably records that the member starts without data.
     */
    public void noteNew() throws IOException {
        if (!isNew()) {
            Files.createFile(newFile());
            Fsync.force(member);
        }
    }

    /**
     * Durably records that the member serves. Call it before any peer can learn of that.
     */
    public void noteServing() throws IOException {
        if (Files.deleteIfExists(newFile())) {
            Fsync.force(member);
        }
    }

    /** Durably records an import from etcd. The member is new to its peers until it serves. */
    public void noteImported() throws IOException {
        Files.createFile(member.resolve("imported"));
        noteNew();
    }

    /** Whether the member was imported from etcd and has not served since. */
    public boolean isNewlyImported() {
        return isNew() && Files.exists(member.resolve("imported"));
    }

    /** Whether the member has stopped allowing plaintext peers beside those with the peer secret. */
    public boolean requiresSecret() {
        return Files.exists(secretFile());
    }

    /** Durably sets the result of {@link #requiresSecret}. */
    public void noteRequiresSecret(boolean required) throws IOException {
        set(secretFile(), required);
    }

    /** Whether the member has restored a backup for several initial members, and has not served since. */
    public boolean isOnlyCopy() {
        return Files.exists(onlyCopyFile());
    }

    /** Durably sets the result of {@link #isOnlyCopy}. */
    public void noteOnlyCopy(boolean only) throws IOException {
        set(onlyCopyFile(), only);
    }

    private void set(Path file, boolean present) throws IOException {
        if (present == Files.exists(file)) {
            return;
        }
        if (present) {
            Files.createFile(file);
        } else {
            Files.delete(file);
        }
        Fsync.force(member);
    }

    private Path onlyCopyFile() {
        return member.resolve("only-copy");
    }

    private Path secretFile() {
        return member.resolve("secret-required");
    }

    private Path newFile() {
        return member.resolve("new");
    }

    /** Whether the previous start had {@code --force-new-cluster}. A copy at another path can be forced at once. */
    public boolean hasSeenForce() throws IOException {
        Path file = forceFile();
        // Earlier releases wrote the peer URLs between the brackets.
        return Files.exists(file)
                && new String(Files.readAllBytes(file), StandardCharsets.UTF_8).startsWith(member.toRealPath() + " [");
    }

    /** Durably records whether this start has {@code --force-new-cluster}. */
    public void noteForce(boolean set) throws IOException {
        if (set ? hasSeenForce() : !Files.deleteIfExists(forceFile())) {
            return;
        }
        if (set) {
            AtomicFile.replace(forceFile(), (member.toRealPath() + " []\n").getBytes(StandardCharsets.UTF_8));
        }
        Fsync.force(member);
    }

    /** The file that exists if the latest start had {@code --force-new-cluster}. */
    public Path forceFile() {
        return member.resolve("forced");
    }
}
