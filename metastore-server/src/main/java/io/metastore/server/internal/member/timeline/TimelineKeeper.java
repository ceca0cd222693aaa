package io.metastore.server.internal.member.timeline;

import io.metastore.api.log.History;
import io.metastore.server.internal.net.peer.TimelineClaim;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which {@link TimelineClaim} this member presents and stores, and which timeline ID it proposes. All I/O goes
 * through the {@link Host}, so that a simulation can run it. {@link TimelineDriver} runs it in a server. Thread-safe.
 */
public class TimelineKeeper {

    /** The member that the keeper runs in. Only {@link #write} may block. */
    public interface Host {
        Applied applied();

        /** Whether this member was added to a running cluster, and has not started in it. */
        boolean isJoining();

        long revision();

        /** Not 0. */
        long randomId();

        long epochSeconds();

        /** Durably replaces the timeline file, or deletes it for null. */
        void write(@Nullable TimelineClaim claim) throws IOException;
    }

    /**
     * The applied level record.
     *
     * @param timeline null until one is committed
     * @param clusterAtLevel whether the cluster has feature level 4
     * @param directoryAtLevel false if this member's profile says that its directory is below that level
     */
    public record Applied(@Nullable History timeline, boolean clusterAtLevel, boolean directoryAtLevel) {}

    /**
     * The kind of this start.
     *
     * @param founder whether this is an initial member
     * @param empty whether it has neither voted nor applied an entry
     * @param directoryAtLevel whether its directory is marked with feature level 4
     * @param restored whether this is the first start after a restore
     * @param forces whether this start forces a new cluster, which begins a timeline of its own
     */
    public record Start(boolean founder, boolean empty, boolean directoryAtLevel, boolean restored, boolean forces) {

        /** Below level 4 the timeline file can be stale, because a release that ignores it may have run here. */
        public boolean hasValidFile() {
            return directoryAtLevel && !empty;
        }
    }

    private final Host host;
    private final boolean founder;

    /** The claim of this start, to which {@link #claim} returns if its log is truncated. */
    private final @Nullable TimelineClaim initial;

    private final @Nullable History forced;
    private volatile @Nullable TimelineClaim claim;
    private volatile boolean caughtUp;

    /** The content of the file. Written under this object's lock. */
    private volatile @Nullable TimelineClaim stored;

    /** @param inFile the content of the timeline file; null unless {@link Start#hasValidFile} */
    public TimelineKeeper(Host host, Start start, @Nullable TimelineClaim inFile) {
        this.host = host;
        this.founder = start.founder;
        if (start.empty) {
            initial = TimelineClaim.pending(0);
        } else if (start.directoryAtLevel) {
            initial = inFile;
        } else {
            initial = start.restored ? TimelineClaim.pending(host.revision()) : null;
        }
        stored = inFile;
        forced = start.forces && (start.directoryAtLevel || start.restored) ? successor() : null;
        claim = forced == null ? initial : new TimelineClaim(forced, true);
    }

    private History successor() {
        History known = Objects.requireNonNullElse(host.applied().timeline, History.getDefaultInstance());
        if (initial != null && initial.history().getGeneration() > known.getGeneration()) {
            known = initial.history();
        }
        // The time also exceeds the generation of an entry that is not applied yet.
        return newTimeline(Math.max(known.getGeneration() + 1, host.epochSeconds()), 0).toBuilder()
                .setForcedFrom(TimelineClaim.firstId(known))
                .build();
    }

    /** Null below feature level 4. */
    public @Nullable TimelineClaim claim() {
        return claim;
    }

    /** Whether this is an initial member whose log has no timeline ID yet. */
    public boolean isEmptyFounder() {
        TimelineClaim now = claim;
        return founder && now != null && now.isEmpty();
    }

    /** Writes the file of a first start, or deletes a stale one. */
    synchronized void store() throws IOException {
        if (stored == null) {
            host.write(initial);
            stored = initial;
        }
    }

    // Proposals

    /** The timeline that the force of this start begins. */
    public Optional<History> forced() {
        return Optional.ofNullable(forced);
    }

    /** The timeline to propose in a member's first entries. If m1 and m2 each propose one, the first in the log wins. */
    public Optional<History> founding() {
        TimelineClaim now = claim;
        if (now == null || now.committed() || host.isJoining() || !lacksTimeline()) {
            return Optional.empty();
        }
        // No client has written yet, so a higher revision is that of a snapshot from a restored leader.
        long revision = host.revision();
        long restoredRevision = Math.max(now.history().getRestoredRevision(), revision > 1 ? revision : 0);
        return Optional.of(newTimeline(1, restoredRevision));
    }

    /** Whether the cluster has risen to level 4 from data that has no timeline ID, so that this member must propose one. */
    boolean mustPropose() {
        return caughtUp && lacksTimeline();
    }

    final History newTimeline(long generation, long restoredRevision) {
        return History.newBuilder()
                .setId(host.randomId())
                .setGeneration(generation)
                .setRestoredRevision(restoredRevision)
                .build();
    }

    // Following the log

    /** Call it once the member has applied all committed entries, and then {@link #follow} before it serves. */
    public void caughtUp() {
        caughtUp = true;
    }

    /** Whether there is nothing to follow or propose. Does not block. */
    public boolean isSettled() {
        return caughtUp ? Objects.equals(stored, committedClaim()) && !lacksTimeline() : !isPending();
    }

    /**
     * Updates the claim and the file. Returns whether the claim has changed.
     *
     * @param firstInLog finds the first timeline ID among the entries that are not applied yet
     */
    public synchronized boolean follow(Supplier<Optional<History>> firstInLog) throws IOException {
        if (caughtUp) {
            return adopt(committedClaim());
        }
        TimelineClaim first = initial;
        if (first == null || !isPending()) {
            return false;
        }
        if (!founder && first.history().getRestoredRevision() == 0) {
            // If m2 joins m1 after m1 was forced, it first replays the timeline ID from before the force. It can wait
            // until it has caught up, because it is no voter yet.
            return false;
        }
        History applied = host.applied().timeline;
        if (applied != null) {
            return adopt(new TimelineClaim(applied, true));
        }
        // If all members crash when m1 has stored the ID and m2 has only logged it, m1 may have to elect m2. It does so
        // only if m2 presents that ID.
        return present(
                firstInLog.get().map(logged -> new TimelineClaim(logged, false)).orElse(first));
    }

    private boolean adopt(@Nullable TimelineClaim next) throws IOException {
        if (!Objects.equals(stored, next)) {
            host.write(next);
            stored = next;
        }
        return present(next);
    }

    private boolean present(@Nullable TimelineClaim next) {
        boolean changed = !Objects.equals(claim, next);
        claim = next;
        return changed;
    }

    /** A directory below level 4 makes no claim, because its next start would not trust the file. */
    private @Nullable TimelineClaim committedClaim() {
        Applied applied = host.applied();
        return applied.timeline != null && applied.directoryAtLevel ? new TimelineClaim(applied.timeline, true) : null;
    }

    private boolean isPending() {
        TimelineClaim now = claim;
        return now != null && !now.committed();
    }

    private boolean lacksTimeline() {
        Applied applied = host.applied();
        return applied.timeline == null && applied.clusterAtLevel;
    }
}
