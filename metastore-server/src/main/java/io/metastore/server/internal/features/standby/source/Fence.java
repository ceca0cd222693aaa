package io.metastore.server.internal.features.standby.source;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.internal.remote.CallException;
import io.metastore.server.internal.replication.FenceStatus;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Stops the source's writes with a CORRUPT alarm, which also stops lease expiry and survives restarts. Not thread-safe.
 *
 * <p>The alarm's member ID is the standby's ID with random low bits. The next leader therefore recognizes an
 * earlier fence, but a deposed leader cannot lift a later one. A completed promotion adds another alarm, the seal, which no
 * standby lifts: an older copy of the standby's data would take the first for that of an interrupted promotion.
 * A MetaStore source recognizes them in {@link FenceStatus}.
 */
public final class Fence {
    private final long id;
    private final long sealId;

    /** The alarms of this and earlier attempts that may be active. */
    private final Set<Long> raised = new HashSet<>();

    private boolean unacknowledged;

    public Fence(long standbyId) {
        sealId = ~standbyId;
        int bits = FenceStatus.ATTEMPT_BITS;
        id = (standbyId >>> bits << bits) | new SecureRandom().nextInt(1 << bits);
    }

    public boolean mayBeRaised() {
        return !raised.isEmpty();
    }

    /** Whether a request to raise the alarm got no response, and may still take effect. */
    public boolean isUnacknowledged() {
        return unacknowledged;
    }

    /** Adopts the fences of earlier attempts, and returns the other alarms. */
    public List<AlarmMember> inspect(Source source) {
        List<AlarmMember> others = new ArrayList<>();
        for (AlarmMember alarm : send(source, AlarmRequest.newBuilder().setAction(AlarmAction.GET))) {
            if (alarm.getAlarm() == AlarmType.CORRUPT && FenceStatus.isFenceOf(id, alarm.getMemberID())) {
                raised.add(alarm.getMemberID());
            } else {
                others.add(alarm);
            }
        }
        return others;
    }

    /**
     * Fails if an alarm of the source prevents the promotion.
     *
     * @param fences whether the promotion relies on the fence, which in etcd 3.4 and 3.5 a change of NOSPACE lifts
     */
    public void requireNoOtherAlarm(Source source, boolean fences) {
        for (AlarmMember alarm : inspect(source)) {
            String found = "the source has a " + alarm.getAlarm() + " alarm for member "
                    + Long.toHexString(alarm.getMemberID());
            if (alarm.getAlarm() == AlarmType.CORRUPT) {
                throw new StandbyException(found + ": it is corrupt, or another standby has taken over");
            }
            if (fences) {
                throw new StandbyException(found + ": resolve it, or stop the writers and promote with --fence=false");
            }
        }
    }

    public void raise(Source source) {
        raise(source, id);
    }

    /** Makes a MetaStore source also refuse linearizable reads, renewals and auth changes. */
    public void close(Source source) {
        raise(source, FenceStatus.twinOf(id));
    }

    private void raise(Source source, long alarm) {
        raised.add(alarm);
        unacknowledged = true;
        change(source, AlarmAction.ACTIVATE, alarm);
        unacknowledged = false;
    }

    public void requireEffective(Source source) {
        requireNoOtherAlarm(source, true);
        if (!rejectsWrites(source)) {
            throw new StandbyException(
                    "the source accepts writes despite the fence: disarm it, stop the writers and promote with --fence=false");
        }
    }

    /** Tries a write that cannot have an effect: no lease has the ID 0. */
    public static boolean rejectsWrites(Source source) {
        try {
            source.call(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.getDefaultInstance());
            return false;
        } catch (CallException refusal) {
            if (refusal.error() != EtcdError.CORRUPT && refusal.error() != EtcdError.LEASE_NOT_FOUND) {
                throw refusal;
            }
            return refusal.error() == EtcdError.CORRUPT;
        }
    }

    /** Adopts the fences of earlier attempts, and returns whether the source has the seal. */
    public boolean hasSeal(Source source) {
        return inspect(source).stream().anyMatch(alarm -> alarm.getMemberID() == sealId);
    }

    /** Fences a source that accepts writes. etcd acts only on its first CORRUPT alarm, so the ineffective ones go first. */
    public void restore(Source source) {
        lift(source);
        change(source, AlarmAction.DEACTIVATE, sealId);
        raise(source);
        seal(source);
    }

    public void seal(Source source) {
        change(source, AlarmAction.ACTIVATE, sealId);
    }

    /** Completes a committed promotion, and repairs a fence that lacks an alarm. Returns false if none is left. */
    public boolean sealIfRaised(Source source) {
        boolean sealed = hasSeal(source);
        if (sealed && !mayBeRaised()) {
            raise(source);
        } else if (!sealed && mayBeRaised()) {
            seal(source);
        }
        return mayBeRaised();
    }

    public void lift(Source source) {
        source.current();
        raised.forEach(alarm -> change(source, AlarmAction.DEACTIVATE, alarm));
        raised.clear();
    }

    private static void change(Source source, AlarmAction action, long memberId) {
        send(
                source,
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.CORRUPT)
                        .setMemberID(memberId));
    }

    private static List<AlarmMember> send(Source source, AlarmRequest.Builder request) {
        return source.call(MaintenanceGrpc.getAlarmMethod(), request.build()).getAlarmsList();
    }
}
