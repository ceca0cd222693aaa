package io.metastore.storage.state;

import io.metastore.api.rpc.AlarmType;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.StreamSupport;

/** The replicated state, summarized for comparison between members and with the model. */
record StateDigest(
        long revision,
        long compactedRevision,
        NavigableMap<Long, String> leases,
        List<String> alarms,
        List<String> members,
        String clusterVersion) {

    static StateDigest of(StateMachine state) {
        NavigableMap<Long, String> leases = new TreeMap<>();
        for (Lease lease : state.leases().all()) {
            leases.put(
                    lease.id(),
                    lease.ttlSeconds() + "/" + lease.remainingSeconds() + " "
                            + StreamSupport.stream(
                                            state.leases().scanKeys(lease.id()).spliterator(), false)
                                    .toList());
        }
        return new StateDigest(
                state.store().currentRevision(),
                state.store().compactedRevision(),
                leases,
                state.alarms().active(AlarmType.NONE).stream()
                        .map(alarm -> alarm.getAlarmValue() + " " + alarm.getMemberID())
                        .toList(),
                state.members().members().stream().map(Object::toString).toList(),
                state.members().clusterVersion());
    }

    static StateDigest of(ModelState model) {
        NavigableMap<Long, String> leases = new TreeMap<>();
        model.leases.forEach((id, lease) -> {
            List<Key> keys = model.keys().values().stream()
                    .filter(kv -> kv.getLease() == id)
                    .map(kv -> Key.of(kv.getKey()))
                    .toList();
            leases.put(id, lease.get(0) + "/" + lease.get(1) + " " + keys);
        });
        return new StateDigest(
                model.revision,
                model.compacted,
                leases,
                new ArrayList<>(model.alarms),
                model.members.values().stream().map(Object::toString).toList(),
                model.clusterVersion);
    }

    /**
     * The hashes that must not depend on compaction progress. Omits etcd's HashKV where it does: without live keys, and
     * at the compact revision itself.
     */
    static List<Integer> hashesOf(StateMachine state) {
        long revision = state.store().currentRevision();
        boolean isComparable = state.store().count(KeyRange.ALL, 0) > 0
                && revision > state.store().compactedRevision();
        return List.of(state.hash(), isComparable ? state.hashKv(revision).hash() : 0);
    }
}
