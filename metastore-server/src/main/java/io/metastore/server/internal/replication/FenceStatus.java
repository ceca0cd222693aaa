package io.metastore.server.internal.replication;

import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmType;
import io.metastore.storage.state.StateMachine;
import java.util.List;

/**
 * Whether a standby has fenced this cluster, as far as the CORRUPT alarms show.
 *
 * <p>A fence is an ordinary alarm, because it must also work on etcd. It differs from the others in its member ID: a hash
 * check names a member or 0, a history mismatch names 0, and a standby's own mismatch names its source's cluster ID.
 */
public enum FenceStatus {
    NONE(""),
    /** An alarm has an unknown ID. A restored cluster also has new member IDs, so this is not certain. */
    RAISED("fenced by a standby that may already accept writes, unless this cluster was restored from a backup with the"
            + " alarm; do not disarm it before you have checked the standby"),
    /** The fence has its {@linkplain #twinOf twin}, so it is certain. The standby can accept writes at any moment. */
    CLOSED("fenced by a standby that may already accept writes; the data is not corrupt; do not disarm the alarm before"
            + " you have checked the standby"),
    /** A further alarm shows that the promotion completed. */
    SEALED("fenced by a standby that was promoted; the data is not corrupt; move the clients to the standby");

    /** The low bits of a fence's member ID are random for each attempt. The others are those of the standby's ID. */
    public static final int ATTEMPT_BITS = 24;

    /** Arbitrary attempt bits. IDs that an operator or a test makes up are unlikely to differ in just these. */
    private static final long TWIN_BITS = 0xa5_c396;

    private final String advice;

    FenceStatus(String advice) {
        this.advice = advice;
    }

    /** Explains the status to an operator. Needs no escaping in JSON, and is empty without a fence. */
    public String advice() {
        return advice;
    }

    /** Whether the standby may have newer keys, leases and users, so that this cluster must confirm none of its own. */
    public boolean isSuperseded() {
        return this == CLOSED || this == SEALED;
    }

    /** Any thread may call it. Without an alarm it costs one volatile read. */
    public static FenceStatus of(StateMachine state) {
        if (!state.alarms().anyActive()) {
            return NONE;
        }
        List<Long> alarms = alarmIds(state);
        if (alarms.stream().anyMatch(id -> isSealed(id, alarms))) {
            return SEALED;
        }
        if (alarms.stream().anyMatch(id -> alarms.contains(twinOf(id)))) {
            return CLOSED;
        }
        return alarms.isEmpty() ? NONE : RAISED;
    }

    /** The member IDs of the CORRUPT alarms that can be part of a fence. */
    public static List<Long> alarmIds(StateMachine state) {
        return state.alarms().active(AlarmType.CORRUPT).stream()
                .map(AlarmMember::getMemberID)
                .filter(id -> id != 0
                        && id != state.standby().getSourceClusterId()
                        && state.members().find(id).isEmpty()
                        && !state.members().wasRemoved(id))
                .toList();
    }

    /** Whether an alarm is a seal beside its fence, or a fence beside its seal. */
    public static boolean isSealed(long alarmId, List<Long> alarmIds) {
        return alarmIds.stream().anyMatch(other -> isFenceOf(~alarmId, other));
    }

    /** The ID of the alarm that a standby adds to its fence just before it commits the promotion. */
    public static long twinOf(long alarmId) {
        return alarmId ^ TWIN_BITS;
    }

    /** Whether an alarm's member ID is that of an attempt by this standby. The ID of its seal is {@code ~standbyId}. */
    public static boolean isFenceOf(long standbyId, long alarmId) {
        return (alarmId ^ standbyId) >>> ATTEMPT_BITS == 0;
    }
}
