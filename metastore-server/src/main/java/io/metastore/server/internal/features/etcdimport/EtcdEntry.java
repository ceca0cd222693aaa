package io.metastore.server.internal.features.etcdimport;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.server.internal.features.backup.EtcdJson;
import io.metastore.server.internal.features.etcdimport.EtcdMemberChange.Kind;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An entry of etcd's Raft log (raftpb.Entry), with a ConfChange or an InternalRaftRequest as its payload. */
record EtcdEntry(long index, long type, ProtoFields payload) {
    private static final int TYPE = 1;
    private static final int INDEX = 3;
    private static final int DATA = 4;
    private static final int NORMAL = 0;
    private static final int CONF_CHANGE = 1;

    private static final int CHANGE_TYPE = 2;
    private static final int CHANGE_MEMBER = 3;
    private static final int CHANGE_CONTEXT = 4;
    private static final int ADD_VOTER = 0;
    private static final int REMOVE = 1;
    private static final int UPDATE = 2;
    private static final int ADD_LEARNER = 3;

    private static final int V2_METHOD = 2;
    private static final int V2_PATH = 3;
    private static final int V2_VALUE = 4;
    private static final Pattern V2_ATTRIBUTES = Pattern.compile("/0/members/(\\p{XDigit}{1,16})/attributes");
    private static final int MEMBER_ATTRIBUTES = 1301;
    private static final int COMPACTION = 7;
    private static final int LEASE_GRANT = 8;
    private static final int LEASE_REVOKE = 9;
    private static final int ALARM = 10;
    /** The request ID and header, Range, Authenticate and the auth queries. */
    private static final Set<Integer> READ_ONLY = Set.of(1, 100, 3, 1012, 1013, 1102, 1106, 1107, 1202);
    /** Lease checkpoints, the cluster version and member attributes, which the new cluster writes again. */
    private static final Set<Integer> REPUBLISHED = Set.of(11, 1300, MEMBER_ATTRIBUTES);

    static EtcdEntry of(ProtoFields entry) throws IOException {
        return new EtcdEntry(entry.number(INDEX), entry.number(TYPE), entry.message(DATA));
    }

    Optional<EtcdMemberChange> memberChange() throws IOException {
        if (type == CONF_CHANGE) {
            return Optional.of(confChange());
        }
        if (!payload.bytes(MEMBER_ATTRIBUTES).isEmpty()) {
            ProtoFields request = payload.message(MEMBER_ATTRIBUTES);
            return Optional.of(
                    publish(request.number(1), request.message(2).bytes(1).toStringUtf8()));
        }
        if (payload.bytes(V2_METHOD).toStringUtf8().equals("PUT")) {
            Matcher path = V2_ATTRIBUTES.matcher(payload.bytes(V2_PATH).toStringUtf8());
            if (path.matches()) {
                return Optional.of(publish(
                        Long.parseUnsignedLong(path.group(1), 16),
                        json(V2_VALUE).text("name")));
            }
        }
        return Optional.empty();
    }

    private EtcdMemberChange confChange() throws IOException {
        EtcdJson context = json(CHANGE_CONTEXT);
        Kind kind = switch ((int) payload.number(CHANGE_TYPE)) {
            case ADD_VOTER, ADD_LEARNER -> context.flag("isPromote") ? Kind.PROMOTE : Kind.ADD;
            case REMOVE -> Kind.REMOVE;
            case UPDATE -> Kind.UPDATE;
            default -> throw new IOException("WAL entry " + index + " has an unknown kind of membership change");
        };
        return new EtcdMemberChange(index, kind, context.member(payload.number(CHANGE_MEMBER)));
    }

    private EtcdMemberChange publish(long id, String name) {
        return new EtcdMemberChange(index, Kind.PUBLISH, new Member(id, name, List.of(), List.of(), false));
    }

    private EtcdJson json(int field) {
        return EtcdJson.parse(payload.bytes(field).toStringUtf8());
    }

    /** Clients' v2 keys are below /1; etcd keeps its own below /0. */
    boolean writesV2Key() {
        String method = payload.bytes(V2_METHOD).toStringUtf8();
        return (method.equals("PUT") || method.equals("POST"))
                && payload.bytes(V2_PATH).toStringUtf8().startsWith("/1/");
    }

    /** Whether applying this entry could change the imported state, apart from the members. True when in doubt. */
    boolean mayChange(EtcdDatabase database) throws IOException {
        if (index <= database.appliedIndex()) {
            return false;
        }
        if (type != NORMAL) {
            return type != CONF_CHANGE;
        }
        if (!payload.bytes(V2_METHOD).isEmpty()) {
            return false;
        }
        for (int field : payload.present()) {
            ByteString request = payload.bytes(field);
            boolean changes = switch (field) {
                case COMPACTION -> CompactionRequest.parseFrom(request).getRevision() > database.compactRevision();
                case LEASE_GRANT ->
                    !database.hasLease(LeaseGrantRequest.parseFrom(request).getID());
                case LEASE_REVOKE ->
                    database.hasLease(LeaseRevokeRequest.parseFrom(request).getID());
                case ALARM -> AlarmRequest.parseFrom(request).getAction() != AlarmRequest.AlarmAction.GET;
                default -> !READ_ONLY.contains(field) && !REPUBLISHED.contains(field);
            };
            if (changes) {
                return true;
            }
        }
        return false;
    }
}
