package io.metastore.server.process.mutants;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import com.google.common.collect.ImmutableList;
import io.metastore.server.process.weaving.WovenJar;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.asm.MemberSubstitution;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.implementation.Implementation;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.pool.TypePool;
import org.jspecify.annotations.Nullable;

/** A defect to inject into the server. Each is a plausible bug, or one that a similar store has had. */
public enum Mutant {
    READS_ASK_NOBODY(
            "a linearizable read skips the ReadIndex quorum check",
            method("io.metastore.server.internal.replication.ReadGate", "linearizable", 2),
            ReadMutations.AtOnce.class),
    READS_DO_NOT_WAIT(
            "a read does not wait for the applied index to reach its read index",
            method("io.metastore.raft.ReadBarrier", "takeReached", 1),
            ReadMutations.Early.class),
    READ_OF_TWO_TIMES(
            "a serializable read returns data ten revisions old with the current revision in its header",
            method("io.metastore.server.internal.services.grpc.kv.ReadCalls", "range", 2),
            ReadMutations.Mixed.class),
    COMMITTED_BY_ONE(
            "an entry is committed and acknowledged without a quorum",
            method("com.alipay.sofa.jraft.core.BallotBox", "commitAt", 3),
            null),
    LOG_LOSES_ITS_TAIL(
            "a restarted member loses its last log entries, as if they were not fsynced",
            method("io.metastore.raft.log.SegmentedLog", "open", 4),
            LogMutations.TailLost.class),
    ENTRIES_REPLAYED(
            "a restarted member applies its first entries twice, as if its applied index were stale",
            method("io.metastore.server.internal.replication.Applier", "apply", 1),
            LogMutations.Replayed.class),
    PROPOSED_TWICE(
            "the leader occasionally proposes a forwarded entry twice",
            method("io.metastore.server.internal.replication.ProposalService", "handle", 4),
            LogMutations.Again.class),
    TERM_NOT_CHECKED(
            "the leader appends an entry that is bound to an earlier term",
            method("io.metastore.raft.internal.workaround.LeaderAppender$Append", "term", 0),
            LogMutations.AnyTerm.class),
    REFUSED_AND_DONE(
            "an applied put occasionally returns 'too many requests'",
            method("io.metastore.server.internal.replication.Proposer", "submit", 2),
            WriteMutations.Refused.class),
    REFUSED_IN_DOUBT(
            "a leader that steps down returns 'too many requests' for entries that may still commit",
            method("io.metastore.server.internal.replication.Proposer", "notApplied", 2),
            AnswerMutations.Certain.class),
    HEADER_READ_LATE(
            "a write returns the store's current revision instead of its own",
            method("io.metastore.server.internal.services.grpc.kv.KvService", "respond", 2),
            AnswerMutations.HeaderLate.class),
    PREVIOUS_IS_NEW(
            "a put returns the new value as prev_kv",
            method("io.metastore.storage.state.StateTxn", "put", 1),
            AnswerMutations.PreviousPresent.class),
    PUT_SKIPPED(
            "member m2 occasionally skips a put",
            method("io.metastore.storage.state.StateMachine", "apply", 3),
            WriteMutations.Skipped.class),
    COMPARE_IGNORED(
            "some transaction compares succeed although they are false",
            method("io.metastore.storage.state.Compares", "allHold", 2),
            WriteMutations.Holds.class),
    TXN_TORN(
            "each put of a transaction gets a separate revision",
            method("io.metastore.storage.state.StateTxn", "put", 1),
            TxnMutations.Torn.class),
    FAILED_TXN_COUNTS(
            "a transaction that changes nothing occasionally increments the revision",
            method("io.metastore.storage.mvcc.WriteTxn", "end", 0),
            TxnMutations.Counted.class),
    TXN_REFUSED_BY_ONE(
            "a transaction that reads a compacted revision is rejected by its proposer but applied by peers",
            method("io.metastore.server.internal.replication.Applier", "applyOthers", 2),
            TxnMutations.Tolerated.class),
    REVISION_FALLS(
            "a restarted member resumes one revision below its latest stored revision",
            method("io.metastore.storage.mvcc.internal.txn.StoreState", "loadRevisions", 0),
            WriteMutations.Falls.class),
    COMPACTION_SKIPPED(
            "member m2 skips compactions",
            method("io.metastore.storage.state.Command$Compact", "applyTo", 1),
            CompactionMutations.Skipped.class),
    COMPACTS_TOO_FAR(
            "a compaction erases one revision more than requested",
            method("io.metastore.storage.mvcc.internal.compaction.Erasure$Job", "to", 0),
            CompactionMutations.TooFar.class),
    HASH_LACKS_LEASES(
            "HashKV ignores the lease IDs of keys",
            method("io.metastore.storage.mvcc.internal.compaction.KvHasher", "update", 4),
            AnswerMutations.LeaseNotHashed.class),
    SNAPSHOT_NO_LEASES(
            "a member loses all leases when it installs a snapshot",
            method("io.metastore.storage.lease.Lessor", "reload", 0),
            SnapshotMutations.LeasesLost.class),
    SNAPSHOT_OLD_CACHE(
            "a member keeps its stale key cache when it installs a snapshot",
            method("io.metastore.storage.mvcc.internal.cache.CurrentKeys", "clearCache", 0),
            SnapshotMutations.Omitted.class),
    SNAPSHOT_NOT_TOLD(
            "watchers are not notified of the changes in an installed snapshot",
            method("io.metastore.storage.watch.WatchHub", "reset", 0),
            SnapshotMutations.Omitted.class),
    EVENT_DROPPED(
            "synced watchers occasionally miss an event",
            method("io.metastore.storage.watch.WatchHub", "published", 2),
            WatchMutations.Dropped.class),
    EVENT_TWICE(
            "unsynced watchers receive the last events of a history batch twice",
            method("io.metastore.storage.watch.Delivery", "found", 3),
            WatchMutations.Twice.class),
    PROGRESS_TOO_FAR(
            "progress notifications are one revision ahead of the delivered events",
            method("io.metastore.storage.watch.WatchReply", "progress", 2),
            WatchMutations.TooFar.class),
    LEASE_FORGOTTEN(
            "a new leader starts no expiry timers for existing leases",
            method("io.metastore.storage.lease.ExpiryQueue", "countAll", 1),
            LeaseMutations.NotCounted.class),
    LEASE_ENDS_EARLY(
            "a new leader expires existing leases ten seconds early",
            method("io.metastore.storage.lease.ExpiryQueue", "countAll", 1),
            LeaseMutations.Shortened.class),
    LEASE_ENDED_BY_ANY(
            "followers also expire leases, although they see no keep-alives",
            new Change(
                    method("io.metastore.server.internal.replication.lease.RaftLeader", "readyTerm", 0),
                    LeaseMutations.CountedByAnyone.class),
            new Change(
                    method("io.metastore.server.internal.replication.Proposer", "submitOnce", 1),
                    LeaseMutations.ProposedByAnyone.class)),
    LEASE_NOT_RENEWED(
            "a follower acknowledges keep-alives without forwarding them to the leader",
            method("io.metastore.server.internal.replication.lease.LeaderLeases", "renew", 1),
            LeaseMutations.NotRenewed.class),
    LEASE_LEAVES_KEYS(
            "the keys of an expired or revoked lease are not deleted",
            method("io.metastore.storage.lease.Lessor", "scanKeysNow", 1),
            LeaseMutations.KeysLeft.class),
    KEY_STAYS_ATTACHED(
            "a key that is deleted, or put without its lease, stays attached to the lease",
            method("io.metastore.storage.state.StateTxn", "detach", 2),
            LeaseMutations.Attached.class),
    MEMBER_UNKNOWN(
            "member m2 ignores the attributes that m3 publishes",
            method("io.metastore.storage.state.Command$PublishMember", "applyTo", 1),
            MemberMutations.NotNoted.class),
    APPLY_HANGS(
            "a leader applies nothing for 25 s when it transfers its leadership",
            new Change(
                    method("io.metastore.server.internal.services.grpc.admin.MaintenanceService", "moveLeader", 2),
                    ServiceMutations.Transfers.class),
            new Change(
                    method("io.metastore.server.internal.replication.Applier", "apply", 1),
                    ServiceMutations.Hangs.class)),
    REFUSED_WHEN_IDLE(
            "a member without overload occasionally refuses a write with 'too many requests'",
            method("io.metastore.server.internal.replication.Proposer", "isOverloaded", 0),
            ServiceMutations.Overloaded.class),
    UNLOCK_OUTLIVES_CALLER(
            "a lost write of the lock service is proposed again after its caller has left",
            method("io.metastore.server.internal.services.grpc.interceptor.RequesterHeader", "put", 2),
            ServiceMutations.Detached.class);

    private final String defect;
    private final ImmutableList<Change> changes;

    private record Target(String type, String method, int arguments) {}

    private record Change(Target target, @Nullable Class<?> advice) {}

    Mutant(String defect, Target target, @Nullable Class<?> advice) {
        this(defect, new Change(target, advice));
    }

    /** A defect that several classes guard against needs one change in each. */
    Mutant(String defect, Change... changes) {
        this.defect = defect;
        this.changes = ImmutableList.copyOf(changes);
    }

    /** Returns a one-line description of the defect. */
    public String defect() {
        return defect;
    }

    /** Returns the JVM options that inject this defect. The directory holds the agent jar and the effect counts. */
    public String javaOptions(Path directory) {
        String agent = WovenJar.write(directory.resolve("mutant.jar"), changedClasses(), Effect.class);
        return agent + " " + Effect.option(directory);
    }

    /** The class files with the defect, by class name. */
    Map<String, byte[]> changedClasses() {
        return changes.stream()
                .collect(Collectors.toMap(
                        change -> change.target().type(), change -> changedClass(change.target(), change.advice())));
    }

    private static byte[] changedClass(Target target, @Nullable Class<?> advice) {
        ClassFileLocator classes = ClassFileLocator.ForClassLoader.of(Mutant.class.getClassLoader());
        TypePool types = TypePool.Default.of(classes);
        return new ByteBuddy()
                // Redefining a class cannot add fields or methods.
                .with(Implementation.Context.Disabled.Factory.INSTANCE)
                .redefine(types.describe(target.type()).resolve(), classes)
                .visit(change(target, advice, types, classes))
                .make()
                .getBytes();
    }

    private static AsmVisitorWrapper change(
            Target target, @Nullable Class<?> advice, TypePool types, ClassFileLocator classes) {
        ElementMatcher.Junction<MethodDescription> method =
                named(target.method()).and(takesArguments(target.arguments()));
        if (advice == null) {
            return MemberSubstitution.relaxed()
                    .method(named("isGranted"))
                    .replaceWith(LogMutations.granted())
                    .on(method);
        }
        return Advice.to(types.describe(advice.getName()).resolve(), classes).on(method);
    }

    private static Target method(String type, String name, int arguments) {
        return new Target(type, name, arguments);
    }
}
