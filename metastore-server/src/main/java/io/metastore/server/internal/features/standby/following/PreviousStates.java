package io.metastore.server.internal.features.standby.following;

import io.metastore.api.standby.PreviousState;
import io.metastore.server.internal.features.backup.continuous.SnapshotCopy;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.internal.Fsync;
import io.metastore.storage.internal.OwnerOnly;
import io.metastore.storage.state.StateMachine;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots that a standby's leader saves before a seed replaces its data. A compacted source cannot prove that it
 * deleted the keys that it lacks, so such a file may be their last copy. Thread-safe.
 */
public final class PreviousStates {
    private static final Logger LOG = LoggerFactory.getLogger(PreviousStates.class);
    private static final Pattern NAME = Pattern.compile("revision-(\\d{1,19})\\.db");
    private static final int KEPT_FILES = 3;
    private static final int MAX_FILES = 10;

    /** Any file may be the one that matters, so a series of seeds must not evict it before the operator can react. */
    private static final Duration MIN_AGE = Duration.ofDays(1);

    private final Path directory;
    private final String member;

    public PreviousStates(Path dataDir, String member) {
        this.directory = dataDir.toAbsolutePath().resolve("member").resolve("standby-previous");
        this.member = member;
    }

    /** Throws unless {@link #save} has a place for its file, and the disk has this many more bytes. */
    void requireCapacity(StateMachine state, LocalSpace space, long otherBytes) throws IOException {
        if (Files.isRegularFile(fileOf(state))) {
            return;
        }
        prune();
        if (list().size() >= MAX_FILES) {
            throw new StandbyException(
                    "the standby has saved " + MAX_FILES + " states within a day: move or delete some in " + directory);
        }
        space.requireDisk(2 * state.dbSizeInUse() + otherBytes);
    }

    private Path fileOf(StateMachine state) {
        return directory.resolve("revision-" + state.store().currentRevision() + ".db");
    }

    /** Returns once the state is durable. The file of an earlier attempt stays, because it has the older leases and users. */
    public synchronized void save(StateMachine state, LocalSpace space, Scope scope) {
        Path file = fileOf(state);
        try {
            requireCapacity(state, space, 0);
            if (!Files.isRegularFile(file)) {
                Files.createDirectories(directory, OwnerOnly.directory(directory));
                Fsync.force(directory.resolveSibling("."));
                Location.of(directory).deleteIncomplete();
                try (SnapshotCopy copy = new SnapshotCopy(state)) {
                    copy.write(Location.of(file), bytes -> scope.check());
                }
                LOG.warn("saved the standby's state, which the source may lack file={}", file);
            }
            prune();
        } catch (IOException failure) {
            throw new StandbyException("cannot save the standby's state: " + failure);
        }
    }

    /** This member's files, oldest first. It reads the directory, because the operator may delete them. */
    public List<PreviousState> list() {
        List<PreviousState> states = new ArrayList<>();
        for (File file : Objects.requireNonNullElse(directory.toFile().listFiles(), new File[0])) {
            Matcher name = NAME.matcher(file.getName());
            if (name.matches()) {
                states.add(PreviousState.newBuilder()
                        .setMember(member)
                        .setPath(file.getPath())
                        .setRevision(Long.parseUnsignedLong(name.group(1)))
                        .setSavedMillis(file.lastModified())
                        .setBytes(file.length())
                        .build());
            }
        }
        states.sort(Comparator.comparingLong(PreviousState::getRevision));
        return states;
    }

    private void prune() throws IOException {
        List<PreviousState> states = list();
        while (states.size() > KEPT_FILES
                && System.currentTimeMillis() - states.getFirst().getSavedMillis() > MIN_AGE.toMillis()) {
            Path file = Path.of(states.removeFirst().getPath());
            Files.deleteIfExists(file);
            LOG.info("deleted a previous state of the standby file={}", file);
        }
    }
}
