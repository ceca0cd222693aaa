package io.metastore.server.internal.replication.cluster;

import io.metastore.api.log.Capacity;
import io.metastore.api.log.MemberProfile;
import io.metastore.server.config.Version;
import io.metastore.server.data.StartException;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes this member's profile, and moves the member to the highest {@link FeatureLevel} that the cluster allows.
 *
 * <p>A member marks its directory before it accepts a level, and withdraws its acceptance before it lowers the mark. No
 * binary below the cluster's level can therefore start on any member's directory, wherever a crash interrupts a change.
 * The methods block, and only one may run at a time.
 */
public final class LevelKeeper {
    public static final Duration INTERVAL = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(LevelKeeper.class);

    /** The member's files and connections. */
    public interface Host {
        /** The level that the directory is marked with. */
        int mark();

        /** Returns when the mark is durable. */
        void mark(int level) throws StartException;

        /** Replaces the applied log entries with a snapshot, so that they are neither replayed nor sent again. */
        void purgeLog() throws ExecutionException, InterruptedException;

        /** Returns when this member has applied the command. After a failure it may still be applied. */
        void commit(Command command) throws ExecutionException, InterruptedException;
    }

    private final StateMachine state;
    private final long self;
    private final int supported;
    private final Capacity capacity;
    private final Host host;

    /** Exceeds the version of every profile that was proposed, because a failed proposal may be committed late. */
    private long nextVersion;

    /** @param supported the highest level of this member's binary */
    public LevelKeeper(StateMachine state, long self, int supported, Capacity capacity, Host host) {
        this.supported = supported;
        this.state = state;
        this.self = self;
        this.capacity = capacity;
        this.host = host;
    }

    /**
     * Returns the commands to commit together with the member's attributes, before it serves.
     *
     * @throws StartException if this release is too old for the cluster
     */
    public List<Command> startupCommands() throws StartException {
        Levels levels = levels();
        if (levels.level() > supported) {
            throw new StartException(
                    "the cluster has feature level " + levels.level() + ", and this release supports up to level "
                            + supported + ": start this member with a newer release");
        }
        boolean joining = state.members().isJoining(self);
        if (joining) {
            host.mark(supported);
        }
        if (host.mark() < FeatureLevel.MINIMUM) {
            return List.of(); // an imported or upgraded directory gets its mark once the member serves
        }
        Levels next = withOwn(Math.min(host.mark(), target()), host.mark());
        return !joining && isApplied(next) ? List.of() : List.of(commandFor(next));
    }

    /** Whether {@link #advance} has nothing to do. Does not block. */
    public boolean isSettled() {
        int target = target();
        return host.mark() == target && isApplied(withOwn(target, target));
    }

    /** Takes the steps that are due. After a failure or a restart, the next call continues. */
    public void advance() throws ExecutionException, InterruptedException, StartException {
        int directory = host.mark();
        int target = target();
        if (target >= directory) {
            host.mark(target);
        }
        publish(withOwn(target, Math.max(target, directory)));
        // A member can propose commands of the higher level until it has withdrawn too.
        if (target < directory && allAcceptAtMost(target)) {
            host.purgeLog();
            host.mark(target);
            publish(withOwn(target, target));
            LOG.info("the data directory is ready for an older release feature-level={}", target);
        }
    }

    /** After a full stop, the stored profiles still name the levels from before the upgrade. */
    private int target() {
        return Math.max(FeatureLevel.MINIMUM, levels().ceiling(self, supported));
    }

    private boolean allAcceptAtMost(int level) {
        return levels().toRecord().getProfilesList().stream().allMatch(profile -> profile.getAcceptedLevel() <= level);
    }

    /** Also ends a hold below the minimum, which stored data can have, and which the previous release can place. */
    private Levels withOwn(int accepted, int directory) {
        Levels levels = levels();
        if (levels.isHeld() && levels.hold().getLevel() < FeatureLevel.MINIMUM) {
            levels = levels.withHold(0, state.appliedIndex());
        }
        MemberProfile own = MemberProfile.newBuilder()
                .setMemberId(self)
                .setCommit(Version.commit())
                .setSupportedLevel(supported)
                .setAcceptedLevel(accepted)
                .setDirectoryLevel(directory)
                .setHoldVersion(levels.hold().getVersion())
                .setCapacity(capacity)
                .build();
        return levels.with(own, Math.max(nextVersion, state.appliedIndex() + 1));
    }

    private void publish(Levels next) throws ExecutionException, InterruptedException {
        if (!isApplied(next)) {
            host.commit(commandFor(next));
        }
    }

    private Command commandFor(Levels next) {
        next.profile(self).ifPresent(own -> nextVersion = Math.max(nextVersion, own.getVersion() + 1));
        return new Command.MergeLevels(next.toRecord());
    }

    private boolean isApplied(Levels next) {
        return next.toRecord().equals(levels().toRecord());
    }

    private Levels levels() {
        return state.members().levels();
    }
}
