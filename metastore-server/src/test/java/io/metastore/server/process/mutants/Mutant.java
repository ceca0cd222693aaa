package io.metastore.server.process.mutants;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import io.metastore.server.process.weaving.WovenJar;
import java.nio.file.Path;
import java.util.Map;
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

/** A defect to inject into one server method. Each is a plausible bug, or one that a similar store has had. */
public enum Mutant {
    READS_ASK_NOBODY(
            "a linearizable read does not ask a quorum",
            method("io.metastore.server.replication.ReadGate", "linearizable", 2),
            ReadMutations.AtOnce.class),
    READS_DO_NOT_WAIT(
            "a read does not wait until its member has applied what it must see",
            method("io.metastore.raft.ReadBarrier", "takeReached", 1),
            ReadMutations.Early.class),
    READ_OF_TWO_TIMES(
            "a serializable read finds what was there ten revisions ago, and names the newest",
            method("io.metastore.server.grpc.kv.ReadCalls", "range", 2),
            ReadMutations.Mixed.class),
    COMMITTED_BY_ONE(
            "an entry counts as agreed, and is acknowledged, when one member has it",
            method("com.alipay.sofa.jraft.core.BallotBox", "commitAt", 3),
            null),
    LOG_LOSES_ITS_TAIL(
            "a restarted member has lost its last entries, as if the log were not synced",
            method("io.metastore.raft.log.SegmentedLog", "open", 3),
            LogMutations.TailLost.class),
    ENTRIES_REPLAYED(
            "a restarted member applies its first entries twice, as if it had them and did not know",
            method("io.metastore.server.replication.Applier", "apply", 1),
            LogMutations.Replayed.class),
    PROPOSED_TWICE(
            "the leader proposes an entry of another member again, now and then",
            method("io.metastore.server.replication.ProposalService", "handle", 3),
            LogMutations.Again.class),
    REFUSED_AND_DONE(
            "a put is done and answered with: too many requests, now and then",
            method("io.metastore.server.replication.Proposer", "submit", 2),
            WriteMutations.Refused.class),
    REFUSED_IN_DOUBT(
            "a leader that steps down says of entries that may yet be agreed on: too many requests",
            method("io.metastore.server.replication.Proposer", "notApplied", 2),
            AnswerMutations.Certain.class),
    HEADER_READ_LATE(
            "a change is answered with the revision that the store has by then",
            method("io.metastore.server.grpc.kv.KvService", "reply", 1),
            AnswerMutations.HeaderLate.class),
    PREVIOUS_IS_NEW(
            "a put that is asked for the value before it answers its own",
            method("io.metastore.storage.state.StateTxn", "put", 1),
            AnswerMutations.PreviousPresent.class),
    PUT_SKIPPED(
            "the member m2 leaves out a put now and then",
            method("io.metastore.storage.state.StateMachine", "apply", 3),
            WriteMutations.Skipped.class),
    COMPARE_IGNORED(
            "some compares of transactions hold whatever the store has",
            method("io.metastore.storage.state.Compares", "allHold", 2),
            WriteMutations.Holds.class),
    TXN_TORN(
            "each put of a transaction takes a revision of its own",
            method("io.metastore.storage.state.StateTxn", "put", 1),
            TxnMutations.Torn.class),
    FAILED_TXN_COUNTS(
            "a transaction that changes nothing takes a revision now and then",
            method("io.metastore.storage.mvcc.WriteTxn", "end", 0),
            TxnMutations.Counted.class),
    TXN_REFUSED_BY_ONE(
            "a transaction that reads what is compacted is refused by its member, and done by the others",
            method("io.metastore.server.replication.Applier", "applyOthers", 2),
            TxnMutations.Tolerated.class),
    REVISION_FALLS(
            "a restarted member goes on one revision below the newest that it has",
            method("io.metastore.storage.mvcc.internal.txn.StoreState", "loadRevisions", 0),
            WriteMutations.Falls.class),
    COMPACTION_SKIPPED(
            "the member m2 does not compact",
            method("io.metastore.storage.state.Command$Compact", "applyTo", 1),
            CompactionMutations.Skipped.class),
    COMPACTS_TOO_FAR(
            "a compaction erases up to the revision behind its own",
            method("io.metastore.storage.mvcc.internal.compaction.Erasure$Job", "to", 0),
            CompactionMutations.TooFar.class),
    HASH_LACKS_LEASES(
            "HashKV does not look at the leases of keys",
            method("io.metastore.storage.mvcc.internal.compaction.KvHasher", "update", 3),
            AnswerMutations.LeaseNotHashed.class),
    SNAPSHOT_NO_LEASES(
            "a member that was sent a snapshot knows no leases",
            method("io.metastore.storage.lease.Lessor", "reload", 0),
            SnapshotMutations.LeasesLost.class),
    SNAPSHOT_OLD_CACHE(
            "a member that was sent a snapshot keeps its cache of the state before",
            method("io.metastore.storage.mvcc.internal.cache.CurrentKeys", "clearCache", 0),
            SnapshotMutations.Omitted.class),
    SNAPSHOT_NOT_TOLD(
            "watchers are not told what a snapshot has brought",
            method("io.metastore.storage.watch.WatchHub", "reset", 0),
            SnapshotMutations.Omitted.class),
    EVENT_DROPPED(
            "watchers that are up to date are not told of a change now and then",
            method("io.metastore.storage.watch.WatchHub", "published", 2),
            WatchMutations.Dropped.class),
    EVENT_TWICE(
            "watchers that read history are told the last of it twice",
            method("io.metastore.storage.watch.Delivery", "found", 3),
            WatchMutations.Twice.class),
    PROGRESS_TOO_FAR(
            "watchers are told that they have seen one revision more than they have",
            method("io.metastore.storage.watch.WatchReply", "progress", 2),
            WatchMutations.TooFar.class),
    LEASE_FORGOTTEN(
            "a new leader does not count the time of leases that there are",
            method("io.metastore.storage.lease.ExpiryQueue", "countAll", 1),
            LeaseMutations.NotCounted.class),
    LEASE_ENDS_EARLY(
            "a new leader counts the time of leases as if ten seconds of it were over",
            method("io.metastore.storage.lease.ExpiryQueue", "countAll", 1),
            LeaseMutations.Shortened.class),
    LEASE_ENDED_BY_ANY(
            "members that do not lead end leases too, and know of no keep-alives",
            method("io.metastore.server.lease.RaftLeader", "readyTerm", 0),
            LeaseMutations.CountedByAnyone.class),
    LEASE_NOT_RENEWED(
            "a member that does not lead answers keep-alives itself, as if it still did",
            method("io.metastore.server.lease.LeaderLeases", "renew", 1),
            LeaseMutations.NotRenewed.class),
    LEASE_LEAVES_KEYS(
            "a lease ends and leaves its keys",
            method("io.metastore.storage.lease.Lessor", "scanKeysNow", 1),
            LeaseMutations.KeysLeft.class),
    KEY_STAYS_ATTACHED(
            "a key that is deleted, or put without its lease, stays attached",
            method("io.metastore.storage.state.StateTxn", "detach", 2),
            LeaseMutations.Attached.class),
    MEMBER_UNKNOWN(
            "the member m2 does not note what m3 says of itself",
            method("io.metastore.storage.state.Command$PublishMember", "applyTo", 1),
            MemberMutations.NotNoted.class);

    private final String defect;
    private final Target target;
    private final @Nullable Class<?> advice;

    private record Target(String type, String method, int arguments) {}

    Mutant(String defect, Target target, @Nullable Class<?> advice) {
        this.defect = defect;
        this.target = target;
        this.advice = advice;
    }

    /** Returns a one-line description of the defect. */
    public String defect() {
        return defect;
    }

    /** Returns the JVM options that inject this defect. The directory holds the agent jar and the effect counts. */
    public String javaOptions(Path directory) {
        String agent =
                WovenJar.write(directory.resolve("mutant.jar"), Map.of(target.type(), changedClass()), Effect.class);
        return agent + " " + Effect.option(directory);
    }

    /** The class file with the defect. */
    byte[] changedClass() {
        ClassFileLocator classes = ClassFileLocator.ForClassLoader.of(Mutant.class.getClassLoader());
        TypePool types = TypePool.Default.of(classes);
        return new ByteBuddy()
                // Redefining a class cannot add fields or methods.
                .with(Implementation.Context.Disabled.Factory.INSTANCE)
                .redefine(types.describe(target.type()).resolve(), classes)
                .visit(change(types, classes))
                .make()
                .getBytes();
    }

    private AsmVisitorWrapper change(TypePool types, ClassFileLocator classes) {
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
