package io.metastore.server.internal.features.standby.promotion;

import com.google.common.collect.Iterables;
import io.metastore.api.log.StandbyState;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.standby.PromoteRequest;
import io.metastore.api.standby.PromoteResponse;
import io.metastore.server.internal.features.standby.following.FenceKeeper;
import io.metastore.server.internal.features.standby.following.Lag;
import io.metastore.server.internal.features.standby.following.SessionLoop;
import io.metastore.server.internal.features.standby.source.Fence;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceProbe;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs promotions on the leader and reports their results. Use it from one thread. */
public final class Promoter {
    private static final Logger LOG = LoggerFactory.getLogger(Promoter.class);
    private static final int MAX_LISTED_LEASES = 100;
    private static final String NO_SOURCE = "the leader runs without --standby-of";

    private final Replica replica;
    private final StateMachine state;

    private final Lag lag;
    private final String endpoints;
    private final String undo;
    private final SourceSearch search;
    private final @Nullable SourceProbe probe;

    /** @param source the source's endpoints; empty if this member does not know them */
    public Promoter(Replica replica, Lag lag, String source, SourceSearch search, @Nullable SourceProbe probe) {
        this.search = search;
        this.replica = replica;
        this.state = replica.state();
        this.probe = probe;
        this.lag = lag;
        this.endpoints = "--endpoints=" + (source.isEmpty() ? "<source>" : source);
        this.undo = "etcdctl " + endpoints + " alarm disarm";
    }

    /** Reports a failure in the response. The loop is null without {@code --standby-of}. */
    public PromoteResponse promote(PromoteRequest request, Duration timeout, @Nullable SessionLoop loop) {
        Scope scope = new Scope(() -> {}).within(timeout, "promoting");
        try {
            scope.await(replica.raft().reads().catchUp());
            StandbyState before = state.standby();
            if (before.getPromotedRevision() > 0) {
                return repeat(scope).setAlreadyPromoted(true).build();
            }
            scope.check();
            if (!before.getActive()) {
                throw new StandbyException("this cluster is not a standby");
            }
            if (before.getSeeds() == 0) {
                throw new StandbyException("the standby has no complete copy of its source yet");
            }
            PromoteResponse details =
                    request.getForceBump() == 0 ? switchOver(request, timeout, loop) : force(request, scope);
            PromoteResponse response = reportWithAdvice().mergeFrom(details).build();
            LOG.info(
                    "promoted standby revision={} fenced={} forced={}",
                    response.getRevision(),
                    response.getFenced(),
                    response.getForced());
            return response;
        } catch (StandbyException failure) {
            LOG.warn("promotion failed error={}", failure.reason());
            return PromoteResponse.newBuilder().setError(failure.reason()).build();
        }
    }

    private PromoteResponse switchOver(PromoteRequest request, Duration timeout, @Nullable SessionLoop loop) {
        String stopReason = state.standby().getStopReason();
        if (!stopReason.isEmpty()) {
            throw new StandbyException(
                    "the standby has stopped following (" + stopReason + "); only --force can promote it");
        }
        if (loop == null) {
            throw new StandbyException(NO_SOURCE + "; restart it with that flag, or use --force");
        }
        return new Switchover(replica, loop, new Fence(state.standby().getId()), request.getFence(), undo).run(timeout);
    }

    private PromoteResponse force(PromoteRequest request, Scope scope) {
        if (request.getFence()) {
            throw new StandbyException("a forced promotion cannot fence the source");
        }
        PromoteResponse.Builder details = PromoteResponse.newBuilder();
        if (!request.getIgnoreSource()) {
            requireLost(scope, details);
        }
        long revision = state.store().currentRevision();
        // A restore or a force may have moved the source to the clock's revision.
        long toClock = request.getBumpToClock()
                ? Command.SkipRevisions.at(Instant.now(), 0).clock() - revision
                : 0;
        long behind = lag.sourceRevision() - revision;
        // A revision ahead of the clock would make the next restore or force go back.
        long bump = toClock > Math.max(0, behind) ? toClock : request.getForceBump();
        StandbyStep step = StandbyStep.newBuilder()
                .setForcePromotion(bump)
                .setSequence(request.getFenceOnReturn() ? FenceKeeper.FENCE_ON_RETURN : 0)
                .setSyncedMillis(lag.syncedMillis())
                .build();
        if (behind > 0 && bump <= behind) {
            throw new StandbyException("--bump-revision must exceed the standby's lag of " + behind + " revisions");
        }
        scope.await(replica.proposer()
                .submitAsLeader(
                        new Command.Standby(step), replica.raft().leadership().term()));
        if (state.standby().getActive()) {
            throw new StandbyException("the revision cannot be bumped by " + bump);
        }
        if (lag.sourceRevision() > state.standby().getPromotedRevision()) {
            details.addNotes("The source had reached at least revision " + lag.sourceRevision() + ".");
        }
        List<String> provisional = state.leases().all().stream()
                .filter(lease -> lease.remainingSeconds() > 0)
                .map(lease -> Long.toHexString(lease.id()))
                .toList();
        if (!provisional.isEmpty()) {
            details.addNotes("The TTL of " + provisional.size() + " leases was not copied, and is now one hour: "
                    + String.join(" ", Iterables.limit(provisional, MAX_LISTED_LEASES)));
        }
        return details.build();
    }

    private void requireLost(Scope scope, PromoteResponse.Builder response) {
        Optional<String> sign = search.signOfLife(scope, response::addNotes);
        String detail = "";
        // A request explains more than a connection, and may reach the source through an HTTP proxy.
        if (probe != null) {
            StandbyException failure = failureOfRead(probe, scope);
            if (failure == null) {
                throw refusal(
                        "is running: " + (state.standby().getStopReason().isEmpty() ? "omit --force" : "stop it"));
            }
            if (failure.isAccessDenied()) {
                throw refusal("is running (" + failure.reason() + "): correct the credentials");
            }
            detail = "; " + failure.reason();
        }
        if (sign.isPresent()) {
            throw refusal("may be running (" + sign.get() + detail + "): stop it or correct the --standby-* flags");
        }
        scope.check(); // a probe that was cut short proves nothing
        response.getNotesList().forEach(note -> LOG.warn("forcing the promotion note={}", note));
    }

    private @Nullable StandbyException failureOfRead(SourceProbe source, Scope scope) {
        try {
            source.query(state.standby().getSourceClusterId(), scope, Source::current);
            return null;
        } catch (StandbyException failure) {
            return failure;
        }
    }

    private static StandbyException refusal(String finding) {
        return new StandbyException(
                "the source " + finding + ", or add --ignore-source at the risk of two writable clusters");
    }

    /** Reports an earlier promotion. The operator may have returned to the source since then. */
    private PromoteResponse.Builder repeat(Scope scope) {
        StandbyState promoted = state.standby();
        if (promoted.getPromotionBump() > 0) {
            return reportWithAdvice();
        }
        if (probe == null) {
            return reportUnchecked(NO_SOURCE);
        }
        Optional<String> change;
        try {
            change = probe.query(promoted.getSourceClusterId(), scope, source -> changeSince(promoted, source));
        } catch (StandbyException failure) {
            return reportUnchecked(failure.reason());
        }
        if (change.isPresent()) {
            throw new StandbyException("this cluster was promoted at revision " + promoted.getPromotedRevision()
                    + " and no longer follows, but " + change.get()
                    + ". If clients still use the source, do not move them here: create a new standby");
        }
        return reportWithAdvice();
    }

    private static Optional<String> changeSince(StandbyState promoted, Source source) {
        long revision = source.current().getRevision();
        if (revision != promoted.getPromotedRevision()) {
            return Optional.of("the source is now at revision " + revision);
        }
        if (!promoted.getFenced()) {
            return Optional.empty();
        }
        return new Fence(promoted.getId()).sealIfRaised(source)
                ? Optional.empty()
                : Optional.of("the fence on the source was lifted");
    }

    private PromoteResponse.Builder reportUnchecked(String reason) {
        return report().addNotes("The source could not be checked (" + reason
                + "). Any writes to it since the promotion are missing here.");
    }

    private PromoteResponse.Builder report() {
        StandbyState now = state.standby();
        PromoteResponse.Builder response = PromoteResponse.newBuilder()
                .setRevision(now.getPromotedRevision() + now.getPromotionBump())
                .setSourceRevision(now.getPromotedRevision())
                .setVerifiedRevision(now.getVerifiedRevision())
                .setFenced(now.getFenced())
                .setForced(now.getPromotionBump() > 0);
        if (response.getForced()) {
            response.addNotes("Any writes to the source after revision " + now.getPromotedRevision()
                    + " are missing, and its latest lease, user and role changes may be.");
            if (now.getSyncedMillis() > 0) {
                response.addNotes("The standby was last known to be up to date at "
                        + Instant.ofEpochMilli(now.getSyncedMillis()) + ".");
            }
            response.addNotes("The revision was bumped and compacted, so watchers must list again.");
        }
        if (now.getMismatchRevision() != 0) {
            response.addNotes("The data differed from the source's at revision " + now.getMismatchRevision() + ".");
        }
        return response;
    }

    private PromoteResponse.Builder reportWithAdvice() {
        StandbyState now = state.standby();
        PromoteResponse.Builder response = report();
        if (now.getFenced()
                && now.getVerifiedRevision() < now.getPromotedRevision()
                && now.getMismatchRevision() == 0) {
            response.addNotes("Revision " + now.getPromotedRevision()
                    + " is hashed in the background while the source runs; metastore standby status shows the result.");
        }
        if (now.getFenced()) {
            return response.addNotes(
                            "Move all clients now and stop the source. A fenced etcd still serves stale reads, renews leases and accepts auth changes.")
                    .addNotes(
                            "To undo the fence, first stop this cluster for good, which gives up its writes. Then run metastore standby unfence "
                                    + endpoints + ", or for etcd: " + undo);
        }
        if (FenceKeeper.isWanted(now)) {
            return response.addNotes(
                    "If the source returns and this cluster then takes a put, it fences the source. Keep --standby-of for that.");
        }
        return response.addNotes("The source is not fenced. Make sure that no client uses it again.");
    }
}
