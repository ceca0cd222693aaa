package io.metastore.server.backup;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.Set;

/** An entry of etcd's Raft log (raftpb.Entry), with a ConfChange or an InternalRaftRequest as its payload. */
record EtcdEntry(long index, long type, ProtoFields payload) {
    private static final int TYPE = 1;
    private static final int INDEX = 3;
    private static final int DATA = 4;
    private static final int NORMAL = 0;
    private static final int CONF_CHANGE = 1;

    private static final int CHANGE_TYPE = 2;
    private static final int CHANGE_MEMBER = 3;
    private static final int ADD_VOTER = 0;
    private static final int REMOVE = 1;
    private static final int ADD_LEARNER = 3;

    private static final int V2_METHOD = 2;
    private static final int V2_PATH = 3;
    private static final int COMPACTION = 7;
    private static final int LEASE_GRANT = 8;
    private static final int LEASE_REVOKE = 9;
    private static final int ALARM = 10;
    /** The request ID and header, Range, Authenticate and the auth queries. */
    private static final Set<Integer> READ_ONLY = Set.of(1, 100, 3, 1012, 1013, 1102, 1106, 1107, 1202);
    /** Lease checkpoints, the cluster version and member attributes, which the new cluster writes again. */
    private static final Set<Integer> REPUBLISHED = Set.of(11, 1300, 1301);

    static EtcdEntry of(ProtoFields entry) throws IOException {
        return new EtcdEntry(entry.number(INDEX), entry.number(TYPE), entry.message(DATA));
    }

    OptionalLong changedMember() {
        return type == CONF_CHANGE ? OptionalLong.of(payload.number(CHANGE_MEMBER)) : OptionalLong.empty();
    }

    /** Clients' v2 keys are below /1; etcd keeps its own below /0. */
    boolean writesV2Key() {
        String method = payload.bytes(V2_METHOD).toStringUtf8();
        return (method.equals("PUT") || method.equals("POST"))
                && payload.bytes(V2_PATH).toStringUtf8().startsWith("/1/");
    }

    /** Whether applying this entry could change the imported state. True when in doubt. */
    boolean mayChange(EtcdDatabase database) throws IOException {
        if (index <= database.appliedIndex()) {
            return false;
        }
        if (type != NORMAL) {
            return type != CONF_CHANGE || mayChangeMembers(database);
        }
        if (!payload.bytes(V2_METHOD).isEmpty()) {
            return false;
        }
        for (int field : payload.present()) {
            ByteString request = payload.bytes(field);
            boolean changes =
                    switch (field) {
                        case COMPACTION ->
                            CompactionRequest.parseFrom(request).getRevision() > database.compactRevision();
                        case LEASE_GRANT ->
                            !database.hasLease(
                                    LeaseGrantRequest.parseFrom(request).getID());
                        case LEASE_REVOKE ->
                            database.hasLease(
                                    LeaseRevokeRequest.parseFrom(request).getID());
                        case ALARM -> AlarmRequest.parseFrom(request).getAction() != AlarmRequest.AlarmAction.GET;
                        default -> !READ_ONLY.contains(field) && !REPUBLISHED.contains(field);
                    };
            if (changes) {
                return true;
            }
        }
        return false;
    }

    private boolean mayChangeMembers(EtcdDatabase database) {
        long id = payload.number(CHANGE_MEMBER);
        Member member = database.members().get(id);
        return !database.wasRemoved(id)
                && switch ((int) payload.number(CHANGE_TYPE)) {
                    case ADD_VOTER -> member == null || member.learner();
                    case ADD_LEARNER -> member == null;
                    case REMOVE -> member != null;
                    default -> true;
                };
    }
}
