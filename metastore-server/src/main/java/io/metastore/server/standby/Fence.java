package io.metastore.server.standby;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.internal.remote.CallException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Stops the source's writes with a CORRUPT alarm, which also stops lease expiry and survives restarts. Not thread-safe.
 *
 * <p>The alarm's member ID is the standby's cluster ID with random low bits. A repeated promotion therefore recognizes an
 * earlier fence, but a deposed leader cannot lift a later one.
 */
final class Fence {
    private static final int ATTEMPT_BITS = 24;

    private final long id;

    /** The alarms of this and earlier attempts that may be active. */
    private final Set<Long> raised = new HashSet<>();

    Fence(long standbyClusterId) {
        id = (standbyClusterId >>> ATTEMPT_BITS << ATTEMPT_BITS) | new SecureRandom().nextInt(1 << ATTEMPT_BITS);
    }

    boolean mayBeRaised() {
        return !raised.isEmpty();
    }

    /** Adopts the fences of earlier attempts, and returns the other alarms. */
    List<AlarmMember> inspect(Source source) {
        List<AlarmMember> others = new ArrayList<>();
        for (AlarmMember alarm : send(source, AlarmRequest.newBuilder().setAction(AlarmAction.GET))) {
            if (alarm.getAlarm() == AlarmType.CORRUPT && (alarm.getMemberID() ^ id) >>> ATTEMPT_BITS == 0) {
                raised.add(alarm.getMemberID());
            } else {
                others.add(alarm);
            }
        }
        return others;
    }

    /** Another CORRUPT alarm is real, or another standby's fence. In etcd 3.4 and 3.5, raising or clearing NOSPACE lifts a fence. */
    void requireNoOtherAlarm(Source source) {
        List<AlarmMember> others = inspect(source);
        if (!others.isEmpty()) {
            throw new StandbyException(
                    "the source has a %s alarm for member %s: resolve it, or stop the writers and promote without --fence"
                            .formatted(
                                    others.get(0).getAlarm(),
                                    Long.toHexString(others.get(0).getMemberID())));
        }
    }

    void raise(Source source) {
        raised.add(id);
        change(source, AlarmAction.ACTIVATE, id);
    }

    /** Proves that the source rejects writes, with one that cannot have an effect: no lease has the ID 0. */
    void requireEffective(Source source) {
        requireNoOtherAlarm(source);
        try {
            source.call(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.getDefaultInstance());
        } catch (CallException refusal) {
            if (refusal.error() == EtcdError.CORRUPT) {
                return;
            }
            if (refusal.error() != EtcdError.LEASE_NOT_FOUND) {
                throw refusal;
            }
        }
        throw new StandbyException(
                "the source accepts writes despite the fence: stop the writers and promote without --fence");
    }

    void lift(Source source) {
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
