package io.metastore.server.internal.replication.cluster;

import io.grpc.Status;
import io.metastore.api.log.MemberProfile;
import io.metastore.server.internal.replication.BlockingCalls;
import io.metastore.server.internal.replication.Requester;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Holds the cluster at a lower {@link FeatureLevel}, so that an older release can take over its members. Thread-safe. */
public final class Rollback {
    private static final Pattern TARGET = Pattern.compile("level-([0-9]{1,9})");
    private static final long POLL_MILLIS = 100;

    private final StateMachine state;
    private final BiFunction<Requester, Command, CompletableFuture<Outcome>> submit;
    private final BlockingCalls blocking;
    private final Duration timeout;

    /** @param timeout how long to wait while no member makes progress */
    public Rollback(
            StateMachine state,
            BiFunction<Requester, Command, CompletableFuture<Outcome>> submit,
            BlockingCalls blocking,
            Duration timeout) {
        this.state = state;
        this.submit = submit;
        this.blocking = blocking;
        this.timeout = timeout;
    }

    /** Parses a downgrade target such as {@code level-6}; empty for any other text. */
    public static OptionalInt parse(String target) {
        Matcher matcher = TARGET.matcher(target);
        return matcher.matches() ? OptionalInt.of(Integer.parseInt(matcher.group(1))) : OptionalInt.empty();
    }

    /** Fails unless the cluster can go to the level. */
    public CompletableFuture<Void> validate(Requester requester, int level) {
        // A proposal brings this member up to date.
        return submit.apply(requester, new Command.NoOp()).thenRun(() -> requireSupported(level));
    }

    /** Completes when a release of the level can start on every member's directory. Can be repeated. */
    public CompletableFuture<Void> prepare(Requester requester, int level) {
        return blocking.run(() -> {
            validate(requester, level).get();
            hold(requester, level).get();
            awaitMembers(level);
        });
    }

    /** Lets the level rise again. Call it when this member is up to date. */
    public CompletableFuture<Void> cancel(Requester requester) {
        return hold(requester, 0);
    }

    private static void requireSupported(int level) {
        if (level < FeatureLevel.MINIMUM || level > FeatureLevel.supported()) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("metastore: unsupported feature level " + level + "; this release's lowest is "
                            + FeatureLevel.MINIMUM + ", and its highest " + FeatureLevel.supported())
                    .asRuntimeException();
        }
    }

    private CompletableFuture<Void> hold(Requester requester, int level) {
        Levels levels = state.members().levels();
        if (levels.hold().getLevel() == level) {
            return CompletableFuture.completedFuture(null);
        }
        return submit.apply(
                        requester,
                        new Command.MergeLevels(
                                levels.withHold(level, state.appliedIndex()).toRecord()))
                .thenAccept(Outcome::orThrow);
    }

    private void awaitMembers(int level) throws InterruptedException {
        Levels before = state.members().levels();
        long changedNanos = System.nanoTime();
        while (true) {
            Levels levels = state.members().levels();
            if (levels.hold().getLevel() != level) {
                throw refusal(
                        "the hold at feature level " + level + " has ended or changed meanwhile; repeat the command");
            }
            List<String> pending = pending(levels, level);
            if (pending.isEmpty()) {
                return;
            }
            if (!levels.toRecord().equals(before.toRecord())) {
                before = levels;
                changedNanos = System.nanoTime();
            } else if (System.nanoTime() - changedNanos >= timeout.toNanos()) {
                throw refusal("the cluster is held at feature level " + level + ", but the members " + pending
                        + " are not ready for an older release; start or remove them, and repeat the command");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    /** Names the members that have not seen the hold, for which the others wait, or else those still above the level. */
    static List<String> pending(Levels levels, int level) {
        List<String> unaware = membersUnless(
                levels,
                profile -> profile.getSupportedLevel() <= level
                        || profile.getHoldVersion() == levels.hold().getVersion());
        return unaware.isEmpty() ? membersUnless(levels, profile -> profile.getDirectoryLevel() <= level) : unaware;
    }

    private static List<String> membersUnless(Levels levels, Predicate<MemberProfile> ready) {
        return levels.activeMembers().stream()
                .filter(member -> levels.profile(member.id()).filter(ready).isEmpty())
                .map(Member::name)
                .toList();
    }

    private static RuntimeException refusal(String reason) {
        return Status.FAILED_PRECONDITION
                .withDescription("metastore: " + reason)
                .asRuntimeException();
    }
}
