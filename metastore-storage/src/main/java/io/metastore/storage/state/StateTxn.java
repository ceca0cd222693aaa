package io.metastore.storage.state;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmResponse;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.cluster.ClusterVersion;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.BodyBuilder;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.ReadView;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import io.metastore.storage.mvcc.RevisionGaps;
import io.metastore.storage.mvcc.WriteTxn;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state that a command reads and writes: keys, leases, users, alarms and members, including
 * earlier changes in the open batch. Key changes also update lease attachments.
 * <p>Confined to the apply thread. All changes go into one engine batch.
 */
public final class StateTxn {
    private final WriteTxn keys;
    private final Lessor leases;
    private final AlarmStore alarms;
    private final MemberStore members;
    private final MemberChanges memberChanges;
    private final AuthStore auth;
    private final StandbySteps standby;
    private long index;
    private long term;
    private long revisionBefore;
    private final ResponseTooLargeException responseNotNeeded = new ResponseTooLargeException(1, 0);
    private boolean responds = true;
    // Set if the current command's response is too large to build.
    private @Nullable ResponseTooLargeException responseFailure;

    StateTxn(
            WriteTxn keys,
            Lessor leases,
            AlarmStore alarms,
            MemberStore members,
            AuthStore auth,
            StandbyStore standby) {
        this.keys = keys;
        this.leases = leases;
        this.alarms = alarms;
        this.members = members;
        this.memberChanges = new MemberChanges(keys, members);
        this.auth = auth;
        this.standby = new StandbySteps(standby, keys, leases, alarms, auth);
    }

    void begin(long entryIndex, long entryTerm) {
        index = entryIndex;
        term = entryTerm;
        responseFailure = responds ? null : responseNotNeeded;
        keys.begin();
        revisionBefore = keys.revision();
    }

    void limitResponses(long maxBytes) {
        responds = maxBytes > 0;
        keys.limitResponses(maxBytes);
    }

    void end() {
        keys.end();
    }

    /**
     * Starts a new revision for the command's further changes.
     */
    void nextRevision() {
        keys.end();
        keys.begin();
    }

    /** The term of the entry that carries the command. */
    long term() {
        return term;
    }

    ReadView keys() {
        return keys;
    }

    /** The revision before the command, or its own once it has changed a key. */
    long revision() {
        return keys.revision();
    }

    long compactedRevision() {
        return keys.compactedRevision();
    }

    Outcome applied() {
        return applied(ResponseBody.EMPTY);
    }

    Outcome applied(ResponseBody body) {
        if (responseFailure != null) {
            return new Outcome.Unanswered(responseFailure, keys.revision() > revisionBefore ? keys.revision() : 0);
        }
        return new Outcome.Applied(keys.revision(), body);
    }

    /**
     * Builds part of the response. If this member lacks the memory, the command still proceeds,
     * because state changes must be deterministic.
     */
    private ResponseBody buildResponse(Supplier<ResponseBody> part) {
        if (responseFailure != null) {
            return ResponseBody.EMPTY;
        }
        try {
            return part.get();
        } catch (ResponseTooLargeException tooLarge) {
            responseFailure = tooLarge;
            return ResponseBody.EMPTY;
        }
    }

    // Keys

    /**
     * Returns the error that rejects the put in the current state, if any.
     */
    Optional<EtcdError> refusal(PutRequest put) {
        if (put.getLease() != Lease.NONE && !leases.existsNow(put.getLease())) {
            return Optional.of(EtcdError.LEASE_NOT_FOUND);
        }
        boolean needsKey = put.getIgnoreValue() || put.getIgnoreLease();
        return needsKey && keys.head(Key.of(put.getKey())) == null
                ? Optional.of(EtcdError.KEY_NOT_FOUND)
                : Optional.empty();
    }

    /**
     * A skipped revision counts as compacted. Members of level 5 apply a transaction that reads one, so beside them it takes effect, and
     * has no response.
     */
    Optional<EtcdError> refusalOfSkipped(RangeRequest range) {
        return gaps().contains(range.getRevision()) && members.levelNow() >= FeatureLevel.RESERVED_KEYS
                ? Optional.of(EtcdError.COMPACTED)
                : Optional.empty();
    }

    /**
     * Executes a range operation of a transaction.
     */
    ResponseBody range(RangeRequest range) {
        if (gaps().contains(range.getRevision())) {
            responseFailure = responseNotNeeded; // see refusalOfSkipped
        }
        return buildResponse(() -> keys.range(RangeQuery.fromRequest(range)).body());
    }

    /**
     * Executes a validated put. ignore_value and ignore_lease have nothing to keep if an earlier
     * operation of the transaction deleted the key.
     */
    ResponseBody put(PutRequest put) {
        Key key = Key.of(put.getKey());
        Head before = keys.head(key);
        long leaseBefore = before == null ? Lease.NONE : before.lease();
        ByteString valueBefore = put.getIgnoreValue() && before != null ? before.value() : ByteString.EMPTY;
        ByteString value = put.getIgnoreValue() ? valueBefore : put.getValue();
        long lease = put.getIgnoreLease() ? leaseBefore : put.getLease();
        ResponseBody body = put.getPrevKv() ? buildResponse(() -> previous(before)) : ResponseBody.EMPTY;

        keys.put(key, value, lease);
        if (lease != leaseBefore) {
            detach(leaseBefore, key);
        }
        attach(lease, key);
        return body;
    }

    private ResponseBody previous(@Nullable Head before) {
        if (before == null) {
            return ResponseBody.EMPTY;
        }
        keys.hold(before);
        return new BodyBuilder(1)
                .message(PutResponse.PREV_KV_FIELD_NUMBER, before)
                .build();
    }

    ResponseBody deleteRange(DeleteRangeRequest delete) {
        DeleteBody body = new DeleteBody(keys);
        KeyRange range = KeyRange.fromRequest(delete.getKey(), delete.getRangeEnd());
        long deleted = keys.deleteRange(range, head -> {
            detach(head.lease(), head.key());
            if (delete.getPrevKv() && responseFailure == null) {
                body.addPrevious(head);
            }
        });
        return deleted == 0 ? ResponseBody.EMPTY : buildResponse(() -> body.build(deleted));
    }

    RevisionGaps gaps() {
        return keys.gaps();
    }

    void compact(long revision) {
        keys.compact(revision);
    }

    /**
     * Also attaches a key that already names the lease: a key from an etcd snapshot may name a
     * revoked lease whose ID has since been granted again.
     */
    private void attach(long lease, Key key) {
        if (lease != Lease.NONE && leases.existsNow(lease)) {
            leases.attach(keys.batch(), lease, key);
        }
    }

    private void detach(long lease, Key key) {
        if (lease != Lease.NONE) {
            leases.detach(keys.batch(), lease, key);
        }
    }

    // Leases

    boolean leaseExists(long id) {
        return leases.existsNow(id);
    }

    Outcome grant(LeaseGrantRequest grant) {
        if (grant.getID() == Lease.NONE) {
            return new Outcome.Rejected(EtcdError.LEASE_NOT_FOUND);
        }
        if (grant.getTTL() > Lease.MAX_TTL_SECONDS) {
            return new Outcome.Rejected(EtcdError.LEASE_TTL_TOO_LARGE);
        }
        if (leases.existsNow(grant.getID())) {
            return new Outcome.Rejected(EtcdError.LEASE_EXIST);
        }
        leases.grant(keys.batch(), new Lease(grant.getID(), grant.getTTL(), 0));
        return applied(new BodyBuilder(1)
                .varint(LeaseGrantResponse.ID_FIELD_NUMBER, grant.getID())
                .varint(LeaseGrantResponse.TTL_FIELD_NUMBER, grant.getTTL())
                .build());
    }

    /**
     * Revokes a lease and deletes its keys, in key order and in one revision.
     */
    void revoke(long id) {
        keys.deleteKeys(leases.scanKeysNow(id).iterator(), head -> detach(head.lease(), head.key()));
        leases.revoke(keys.batch(), id);
    }

    void checkpoint(long id, long remainingSeconds) {
        leases.checkpoint(keys.batch(), id, remainingSeconds);
    }

    // Auth

    /**
     * Returns null on success, otherwise the error.
     */
    @Nullable
    EtcdError changeAuth(AuthChange change) {
        return auth.apply(keys.batch(), change);
    }

    /**
     * Responds with the complete token.
     */
    Outcome logIn(String user, String token) {
        EtcdError refusal = auth.logIn(user, token, index);
        if (refusal != null) {
            return new Outcome.Rejected(refusal);
        }
        AuthenticateResponse response = AuthenticateResponse.newBuilder()
                .setToken(token + "." + Long.toUnsignedString(index))
                .build();
        return applied(new BodyBuilder(1).raw(response.toByteArray()).build());
    }

    Outcome logOut(String token) {
        auth.logOut(token);
        return applied();
    }

    // Cluster

    /**
     * Responds with the requested alarms, or with the alarm that was activated or deactivated.
     */
    Outcome alarm(AlarmRequest request) {
        AlarmResponse.Builder response = AlarmResponse.newBuilder();
        AlarmMember alarm = AlarmMember.newBuilder()
                .setMemberID(request.getMemberID())
                .setAlarmValue(request.getAlarmValue())
                .build();
        if (request.getAction() == AlarmAction.GET) {
            response.addAllAlarms(alarms.activeNow(request.getAlarmValue()));
        } else if (request.getAction() == AlarmAction.ACTIVATE && isAlarm(request.getAlarm())) {
            alarms.activate(keys.batch(), request.getMemberID(), request.getAlarmValue());
            response.addAlarms(alarm);
        } else if (request.getAction() == AlarmAction.DEACTIVATE
                && alarms.deactivate(keys.batch(), request.getMemberID(), request.getAlarmValue())) {
            response.addAlarms(alarm);
        }
        return applied(new BodyBuilder(1).raw(response.build().toByteArray()).build());
    }

    /**
     * An alarm of an unknown type would have no effect.
     */
    private static boolean isAlarm(AlarmType type) {
        return type == AlarmType.NOSPACE || type == AlarmType.CORRUPT;
    }

    StandbySteps standby() {
        return standby;
    }

    MemberChanges members() {
        return memberChanges;
    }

    /** Does nothing if revisions after a positive {@code after} were skipped before. */
    void skipRevisions(long after, LongUnaryOperator next) {
        long revision = keys.revision();
        // A standby takes its revisions from its source.
        if (!standby.isActive() && (after == 0 || after >= keys.gaps().end())) {
            // Leases can expire before the first member of a restored cluster gets here.
            keys.skip(new RevisionGaps.Gap(
                    after == 0 ? revision : Math.min(after, revision), next.applyAsLong(revision)));
            leases.clearCheckpoints(keys.batch()); // the lost entries may have renewed the leases
            compactGapsIfHeld();
        }
    }

    /** Stored logs can have a hold below the level of gaps, which compacted them for a release that knew none. */
    void compactGapsIfHeld() {
        long end = keys.gaps().end();
        int held = members.heldLevelNow();
        if (held > 0 && held < FeatureLevel.REVISION_GAPS && end > Math.max(0, keys.compactedRevision())) {
            keys.compact(end);
        }
    }

    void setClusterVersion(String version) {
        members.setClusterVersion(keys.batch(), version);
    }

    Outcome setDowngrade(Optional<ClusterVersion> target) {
        Optional<EtcdError> refusal = target.flatMap(members::refusalToDowngradeNow);
        if (refusal.isPresent()) {
            return new Outcome.Rejected(refusal.get());
        }
        members.setDowngradeTarget(
                keys.batch(), target.map(ClusterVersion::full).orElse(""));
        return applied();
    }
}
