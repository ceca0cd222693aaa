package io.metastore.server.internal.net.peer;

import com.google.errorprone.annotations.FormatMethod;
import io.grpc.Status;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a member introduces itself to a peer, and which callers it accepts. It does no I/O, so that a simulation can run
 * it. Thread-safe.
 */
public class Handshake {
    /** The error sent to removed members (etcd: rafthttp, errMemberRemoved). */
    static final String REMOVED = "the member has been permanently removed from the cluster";

    static final String CLUSTER_MISMATCH = "cluster ID mismatch";

    private static final String RUNS_OLD_BUILD =
            "runs a build older than e43afdd2; stop all members, upgrade them, and start them again";

    /** For a listener that does not check the cluster key, with or without TLS. */
    static final Status OLD_BUILD = Status.FAILED_PRECONDITION.withDescription("the peer " + RUNS_OLD_BUILD);

    /** A waiting server's greeting has no proof either, and can arrive just after its recipient has started. */
    static final Status NO_PROOF = Status.FAILED_PRECONDITION.withDescription(
            "the caller sends no cluster key. Unless it is still starting, it " + RUNS_OLD_BUILD);

    static final Status NO_MEMBER = Status.UNAVAILABLE.withDescription(
            "the caller is no member of this cluster; add it with etcdctl member add");

    /** Neither side logs this refusal, which every new member gets. */
    static final Status EXCHANGING_KEYS = Status.UNAVAILABLE.withDescription("exchanging the cluster key");

    static final Status NO_KEY = Status.UNAVAILABLE.withDescription(
            "the caller has not proved the cluster key yet. Two members exchange it once each"
                    + " reaches the other at its listed peer URL; otherwise copy the file member/cluster-key to the caller, and restart it");

    static final Status NEEDS_SECRET = Status.UNAUTHENTICATED.withDescription(
            "the cluster has a peer secret, and the caller has none; give it the same --peer-secret-file");

    /** The reasons for a closed connection that a caller acts on. */
    public enum Kind {
        REMOVED,
        OTHER_TIMELINE,
        OTHER_CLUSTER,
        OTHER
    }

    private final long clusterId;
    private final long self;
    private final List<URI> advertised;
    private final ClusterView cluster;
    /** Removed members that are still accepted. */
    private final Set<Long> kept = ConcurrentHashMap.newKeySet();
    /** Removed members that are rejected. */
    private final Set<Long> refused = ConcurrentHashMap.newKeySet();

    public Handshake(long clusterId, long self, List<URI> advertised, ClusterView cluster) {
        this.clusterId = clusterId;
        this.self = self;
        this.advertised = advertised;
        this.cluster = cluster;
    }

    public static Kind kindOf(Status refusal) {
        String description = String.valueOf(refusal.getDescription());
        if (refusal.getCode() == Status.Code.PERMISSION_DENIED && description.equals(REMOVED)) {
            return Kind.REMOVED;
        }
        if (refusal.getCode() != Status.Code.FAILED_PRECONDITION) {
            return Kind.OTHER;
        }
        if (description.startsWith(TimelineGate.MISMATCH)) {
            return Kind.OTHER_TIMELINE;
        }
        return description.startsWith(CLUSTER_MISMATCH) ? Kind.OTHER_CLUSTER : Kind.OTHER;
    }

    /** Keeps accepting a removed member until it is explicitly rejected. */
    public void keep(long member) {
        kept.add(member);
    }

    /** Rejects a removed member from now on. */
    public void refuse(long member) {
        refused.add(member);
    }

    public PeerHeaders headersTo(long member, URI dialed) {
        // Read first: a newer index than the URLs would claim that they are current.
        long appliedIndex = cluster.appliedIndex();
        List<URI> urls = Stream.concat(advertised.stream(), cluster.updatedUrls().stream())
                .distinct()
                .limit(PeerHeaders.MAX_URLS)
                .toList();
        return new PeerHeaders(
                clusterId,
                self,
                member,
                urls,
                cluster.hasServed(member),
                cluster.timeline(),
                appliedIndex,
                dialed,
                cluster.storedIndexOf(member, dialed),
                null);
    }

    /** Returns null if the caller is accepted, provided that it passes the {@link KeyExchange}. */
    public @Nullable Status refusalOf(@Nullable PeerHeaders caller) {
        if (caller == null) {
            return Status.INVALID_ARGUMENT.withDescription("missing or malformed peer headers");
        }
        TimelineClaim theirs = caller.timeline();
        if (!cluster.acceptsPeers(caller)) {
            return Status.UNAVAILABLE.withDescription("the server does not run as a member yet; see its log");
        }
        if (caller.clusterId() != clusterId) {
            cluster.metOtherCluster(caller.fromUrls());
            return mismatch("%s: this is %x, not %x", CLUSTER_MISMATCH, clusterId, caller.clusterId());
        }
        TimelineClaim own = cluster.timeline();
        if (TimelineClaim.relation(own, theirs) == TimelineClaim.Relation.OTHER) {
            return refuseOtherTimeline(caller, own);
        }
        if ((own == null || theirs == null) && cluster.wasDropped(caller.from())) {
            cluster.metOtherCluster(caller.fromUrls());
            return mismatch(
                    "%s: member %x was forced into a new cluster; compare the two with metastore inspect before you move either aside",
                    TimelineGate.MISMATCH, self);
        }
        if (reportsRemovalTo(caller, own)) {
            return Status.PERMISSION_DENIED.withDescription(REMOVED);
        }
        if (caller.to() != self) {
            return mismatch("member ID mismatch: this is %x, not %x", self, caller.to());
        }
        if (caller.from() == self || caller.from() == 0) {
            return mismatch("member %x cannot connect to itself", self);
        }
        if (refused.contains(caller.from()) || (cluster.wasRemoved(caller.from()) && !kept.contains(caller.from()))) {
            return Status.UNAVAILABLE.withDescription("it is not known yet whether the member is still needed");
        }
        if (hasMovedAway(caller)) {
            return mismatch(
                    "peer URL mismatch: the cluster has %s for member %x, so the server at %s is a copy",
                    cluster.urlsOf(caller.from()), caller.from(), caller.fromUrls());
        }
        if (caller.toHasServed() && !cluster.remembersServing(caller.from())) {
            return mismatch("member %x does not know that it has served: its data may be gone", self);
        }
        // This comes last, so that the reports above still arrive.
        if (isStranger(caller.from())) {
            return NO_MEMBER;
        }
        return null;
    }

    /** A member with peers may have missed the addition of its caller, so only a sole member knows a stranger. */
    boolean isStranger(long caller) {
        return cluster.isAlone() && !cluster.wasRemoved(caller);
    }

    private Status refuseOtherTimeline(PeerHeaders caller, @Nullable TimelineClaim own) {
        cluster.metOtherCluster(caller.fromUrls());
        if (own != null && own.committed() && caller.to() == self && caller.toHasServed()) {
            // A sole initial member that has lost its data learns of it only from this caller.
            cluster.servedInOtherTimeline(caller.from());
        }
        return mismatch(
                "%s: member %x has %s, and member %x has %s; compare them with metastore inspect before you move either aside",
                TimelineGate.MISMATCH, self, own, caller.from(), caller.timeline());
    }

    /**
     * Whether to report its removal to the caller. If m3 joins m1 after m1 has dropped m2 by a force, m3 replays that
     * as a removal, although m2 is still a member in its own timeline. So m3 reports nothing to m2 until its own timeline
     * is committed. It then reports to any caller of that timeline, even one that has dialed its predecessor at this
     * address.
     */
    private boolean reportsRemovalTo(PeerHeaders caller, @Nullable TimelineClaim own) {
        TimelineClaim theirs = caller.timeline();
        if (!refused.contains(caller.from())) {
            return false;
        }
        return (own != null && theirs != null && theirs.committed()) ? own.committed() : caller.to() == self;
    }

    /**
     * Whether the caller runs on a directory that the member has left behind. If m1 has moved from A to B, its old
     * directory lacks that update, so it calls m2 from A with a lower applied index.
     */
    protected boolean hasMovedAway(PeerHeaders caller) {
        if (caller.appliedIndex() >= cluster.appliedIndex()) {
            return false;
        }
        List<URI> listed = cluster.urlsOf(caller.from());
        return !listed.isEmpty() && !PeerUrls.overlap(listed, caller.fromUrls());
    }

    /**
     * Whether the caller expects a new member at this address. If its address were only stale, it would name a member
     * that has served before.
     */
    boolean isForSuccessor(PeerHeaders caller) {
        return caller.clusterId() == clusterId
                && caller.to() != self
                && !caller.toHasServed()
                && !cluster.wasRemoved(caller.to());
    }

    @FormatMethod
    private static Status mismatch(String format, @Nullable Object... arguments) {
        return Status.FAILED_PRECONDITION.withDescription(String.format(Locale.ROOT, format, arguments));
    }
}
