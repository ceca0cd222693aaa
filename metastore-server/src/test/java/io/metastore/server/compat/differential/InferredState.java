package io.metastore.server.compat.differential;

import com.google.protobuf.Message;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.TxnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The state of both servers as inferred from the first one's responses, used to choose useful requests. */
final class InferredState {

    /** Tolerances for lease timer skew between the sides: between two calls, and for a certain expiry order. */
    private static final Duration CALL_TOLERANCE = Duration.ofSeconds(2);

    private static final Duration ORDER_TOLERANCE = Duration.ofSeconds(3);

    private final Map<Long, KnownLease> leases = new TreeMap<>();
    private final List<Long> compactions = new ArrayList<>();
    private long revision = 1;
    private long compacted = -1;
    private final Set<Long> compactedBeforeRestart = new HashSet<>();
    private final Set<Long> replacements = new HashSet<>();
    private Set<Long> leasesWithoutKeys = Set.of();
    private boolean alarmed;
    private Duration restartTolerance = Duration.ZERO;

    private record KnownLease(long ttlSeconds, long expiryNanos) {}

    long revision() {
        return revision;
    }

    /** The newest compact revision, -1 if there is none. */
    long compacted() {
        return compacted;
    }

    /** Returns all compact revisions, oldest first. A server keeps the hashes of the most recent ones. */
    List<Long> compactions() {
        return compactions;
    }

    boolean wasCompactedBeforeRestart(long compactRevision) {
        return compactedBeforeRestart.contains(compactRevision);
    }

    List<Long> leases() {
        return List.copyOf(leases.keySet());
    }

    /** Whether the lease had no keys when a user other than root last listed the leases. */
    boolean hasNoKeys(long lease) {
        return leasesWithoutKeys.contains(lease);
    }

    void learnLeasesWithoutKeys(Set<Long> ids) {
        leasesWithoutKeys = ids;
    }

    boolean alarmed() {
        return alarmed;
    }

    /** Whether the first lease expires before the second by more than the timing tolerance. */
    boolean expiresBefore(long lease, long other) {
        KnownLease first = leases.get(lease);
        KnownLease second = leases.get(other);
        return first != null
                && second != null
                && second.expiryNanos - first.expiryNanos
                        > ORDER_TOLERANCE.plus(restartTolerance).toNanos();
    }

    /**
     * Whether a transaction may have deleted a key and put it again in this revision. etcd 3.7.3 loses such a key when
     * it compacts at exactly this revision, and crashes on the next read of the key.
     */
    boolean mayHoldReplacedKeys(long revision) {
        return replacements.contains(revision);
    }

    void learn(Rpc rpc, RpcResult result) {
        result.messages().forEach(this::learnRevision);
        if (!result.isOk()) {
            return;
        }
        Message request = rpc.request();
        if (request instanceof TxnRequest txn && TxnGenerator.deletesToTheLastKey(txn)) {
            replacements.add(revision);
        }
        if (request instanceof CompactionRequest compaction) {
            compacted = compaction.getRevision();
            compactions.add(compacted);
        } else if (request instanceof LeaseGrantRequest grant) {
            leases.put(grant.getID(), known(grant.getTTL()));
        } else if (request instanceof LeaseRevokeRequest revoke) {
            leases.remove(revoke.getID());
        } else if (request instanceof AlarmRequest alarm && alarm.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
            alarmed = true;
        }
        rpc.requests().forEach(each -> {
            if (each instanceof LeaseKeepAliveRequest keepAlive) {
                leases.computeIfPresent(keepAlive.getID(), (id, lease) -> known(lease.ttlSeconds));
            }
        });
    }

    void learnRevision(Message message) {
        var header = message.getDescriptorForType().findFieldByName("header");
        if (header != null && message.hasField(header)) {
            revision = Math.max(revision, ((ResponseHeader) message.getField(header)).getRevision());
        }
    }

    void forgetLease(long id) {
        leases.remove(id);
    }

    void alarmsCleared() {
        alarmed = false;
    }

    /** A restart resets each lease to its full TTL, counted from when that side came back up. */
    void restarted(Duration took) {
        compactedBeforeRestart.addAll(compactions);
        restartTolerance = restartTolerance.plus(took);
        leases.replaceAll((id, lease) -> known(lease.ttlSeconds));
    }

    /** The tolerance, in seconds, between the remaining TTLs that the two servers report. */
    long toleranceSeconds() {
        return CALL_TOLERANCE.plus(restartTolerance).toSeconds() + 1;
    }

    private static KnownLease known(long ttlSeconds) {
        long bounded = Math.max(0, Math.min(ttlSeconds, Duration.ofDays(365).toSeconds()));
        return new KnownLease(
                ttlSeconds, System.nanoTime() + Duration.ofSeconds(bounded).toNanos());
    }
}
