package io.metastore.storage.state;

import io.metastore.api.EtcdError;
import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.LeaseCheckpointRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.cluster.ClusterVersion;
import io.metastore.storage.cluster.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A state change replicated through Raft. Applying it must be deterministic: it reads only the
 * command and the state, never a clock, random source or configuration.
 * <p>A command runs all its checks before its first change, so it is atomic.
 */
public sealed interface Command {

    /**
     * Applies the command on the apply thread. Its keyspace changes share one revision unless
     * documented otherwise.
     */
    Outcome applyTo(StateTxn txn);

    /**
     * The bytes charged against the space quota; 0 if the command needs no space.
     */
    default long spaceCost() {
        return 0;
    }

    /**
     * Whether the command is rejected while a CORRUPT alarm is active.
     */
    default boolean needsIntactData() {
        return false;
    }

    record Put(PutRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            Optional<EtcdError> refusal = txn.refusal(request);
            if (refusal.isPresent()) {
                return new Outcome.Rejected(refusal.get());
            }
            return txn.applied(txn.put(request));
        }

        @Override
        public long spaceCost() {
            return SpaceCost.of(request);
        }

        @Override
        public boolean needsIntactData() {
            return true;
        }
    }

    record DeleteRange(DeleteRangeRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.applied(txn.deleteRange(request));
        }

        @Override
        public boolean needsIntactData() {
            return true;
        }
    }

    record Txn(TxnRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return TxnEvaluator.evaluate(request, txn);
        }

        @Override
        public long spaceCost() {
            return SpaceCost.of(request);
        }

        @Override
        public boolean needsIntactData() {
            return !TxnKind.isReadOnly(request);
        }
    }

    record Compact(CompactionRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            // A proposer that has applied the gap names no revision inside it: see RevisionGaps.compactionFor.
            long revision = txn.gaps().roundUp(request.getRevision());
            if (revision == txn.compactedRevision() && revision != request.getRevision()) {
                return txn.applied(); // a script that keeps the last N revisions advances through the gap
            }
            if (revision <= txn.compactedRevision()) {
                return new Outcome.Rejected(EtcdError.COMPACTED);
            }
            if (revision > txn.revision()) {
                return new Outcome.Rejected(EtcdError.FUTURE_REVISION);
            }
            txn.compact(revision);
            return txn.applied();
        }

        @Override
        public boolean needsIntactData() {
            return true;
        }
    }

    /**
     * Grants a lease. The proposer has already chosen the ID and raised the TTL to the minimum.
     */
    record LeaseGrant(LeaseGrantRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.grant(request);
        }

        @Override
        public long spaceCost() {
            return SpaceCost.LEASE;
        }

        @Override
        public boolean needsIntactData() {
            return true;
        }
    }

    record LeaseRevoke(LeaseRevokeRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            if (!txn.leaseExists(request.getID())) {
                return new Outcome.Rejected(EtcdError.LEASE_NOT_FOUND);
            }
            txn.revoke(request.getID());
            return txn.applied();
        }

        @Override
        public boolean needsIntactData() {
            return true;
        }
    }

    /**
     * Records the remaining TTLs that the leader reports. Unknown leases are skipped.
     */
    record LeaseCheckpoint(LeaseCheckpointRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            request.getCheckpointsList()
                    .forEach(checkpoint -> txn.checkpoint(checkpoint.getID(), checkpoint.getRemainingTTL()));
            return txn.applied();
        }
    }

    /**
     * Revokes expired leases in order, with one revision for each that has keys. Leases that are
     * already revoked are skipped. A no-op if the entry's term differs from the term in which the
     * leader saw the expiry.
     */
    record RevokeExpired(List<Long> ids, long term) implements Command {
        public RevokeExpired {
            ids = List.copyOf(ids);
        }

        @Override
        public Outcome applyTo(StateTxn txn) {
            if (term != txn.term()) {
                return new Outcome.Rejected(EtcdError.LEADER_CHANGED);
            }
            for (long id : ids) {
                if (txn.leaseExists(id)) {
                    txn.nextRevision();
                    txn.revoke(id);
                }
            }
            return txn.applied();
        }

        @Override
        public boolean needsIntactData() {
            return true;
        }
    }

    /**
     * A command with its caller, who is authorized at apply time because permissions may have been
     * revoked by then. An unwrapped command comes from a member, or was proposed while auth was
     * disabled.
     */
    record Asked(Caller caller, Command command) implements Command {
        public Asked {
            if (command instanceof Asked) {
                throw new IllegalArgumentException("the command already has a caller");
            }
        }

        @Override
        public Outcome applyTo(StateTxn txn) {
            return command.applyTo(txn);
        }

        @Override
        public long spaceCost() {
            return command.spaceCost();
        }

        @Override
        public boolean needsIntactData() {
            return command.needsIntactData();
        }
    }

    record ChangeAuth(AuthChange change) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            EtcdError refusal = txn.changeAuth(change);
            return refusal == null ? txn.applied() : new Outcome.Rejected(refusal);
        }
    }

    /**
     * Registers a token for an authenticated user on all members: {@code token}, a dot, and the
     * entry's index.
     */
    record LogIn(String user, String token) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.logIn(user, token);
        }

        @Override
        public String toString() {
            return "LogIn[" + user + "]";
        }
    }

    /**
     * Ends a simple token on all members. It always succeeds, because each member expires tokens by its own clock. The log
     * stores it as a {@link LogIn} without a user.
     */
    record LogOut(String token) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.logOut(token);
        }

        @Override
        public String toString() {
            return "LogOut";
        }
    }

    record Alarm(AlarmRequest request) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.alarm(request);
        }
    }

    /**
     * Publishes a member's name and client URLs. A no-op if the member has been removed.
     */
    record PublishMember(Member member) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.members().publish(member);
        }
    }

    /**
     * Records the initial members, as proposed by the first leader. A no-op if the cluster already
     * has a member list.
     */
    record FoundCluster(List<Member> members) implements Command {
        public FoundCluster {
            members = List.copyOf(members);
        }

        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.members().found(members);
        }
    }

    /**
     * Adds a member.
     * @param maxLearners the learner limit of the member that received the request
     */
    record AddMember(Member member, int maxLearners) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.members().add(member, maxLearners);
        }
    }

    record RemoveMember(long id) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.members().remove(id);
        }
    }

    record UpdateMember(long id, List<String> peerUrls) implements Command {
        public UpdateMember {
            peerUrls = List.copyOf(peerUrls);
        }

        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.members().update(id, peerUrls);
        }
    }

    /**
     * Promotes a learner to a voter.
     */
    record PromoteMember(long id) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.members().promote(id);
        }
    }

    /**
     * Removes all other members and leaves this one as the only voter. A no-op if it has been
     * removed itself.
     */
    record KeepOnlyMember(long id) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.members().keepOnly(id);
        }
    }

    record SetClusterVersion(String version) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            txn.setClusterVersion(version);
            return txn.applied();
        }
    }

    /**
     * Sets the downgrade target. An empty target cancels the downgrade, and succeeds even if there
     * is none.
     */
    record SetDowngrade(Optional<ClusterVersion> target) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.setDowngrade(target);
        }
    }

    /** A step of following another cluster. It may have many revisions. */
    record Standby(StandbyStep step) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            if (!txn.standby().apply(step)) {
                return new Outcome.Rejected(EtcdError.LEADER_CHANGED);
            }
            txn.compactGapsIfHeld();
            return txn.applied();
        }

        /** Omits values and password hashes. */
        @Override
        public String toString() {
            return "Standby[" + step.getKindCase() + "]";
        }
    }

    /** Updates the members' profiles. The log stores it as a field of a {@link NoOp}. */
    record MergeLevels(LevelRecord levels) implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            Outcome outcome = txn.members().mergeLevels(levels);
            txn.compactGapsIfHeld();
            return outcome;
        }
    }

    /**
     * Moves the revision past all that a restored or forced cluster may have given out. The new revision comes from the
     * clock, so that a second restore of one snapshot does not repeat the revisions of the first.
     *
     * @param after the revision of a restored snapshot, for which only the first command counts; 0 for the current revision
     * @param clock the new revision, if it is ahead of the current one
     */
    record SkipRevisions(long after, long clock) implements Command {
        private static final Instant EPOCH = Instant.parse("2020-01-01T00:00:00Z");

        /** More than a cluster writes. It also keeps revisions to the 14 digits that Lua prints, until 2051. */
        private static final long REVISIONS_PER_MILLISECOND = 100;

        /** Added to a revision that is ahead of the clock, because the clock is wrong or an operator has bumped it. */
        private static final long FALLBACK = 1_000_000_000;

        public static SkipRevisions at(Instant now, long after) {
            return new SkipRevisions(after, Duration.between(EPOCH, now).toMillis() * REVISIONS_PER_MILLISECOND);
        }

        @Override
        public Outcome applyTo(StateTxn txn) {
            txn.skipRevisions(after, revision -> clock > revision ? clock : revision + FALLBACK);
            return txn.applied();
        }
    }

    record NoOp() implements Command {
        @Override
        public Outcome applyTo(StateTxn txn) {
            return txn.applied();
        }
    }
}
