package io.metastore.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchRequest;
import java.util.List;

/** The requests that tests send most often. A test builds any other itself. */
public final class Requests {
    private Requests() {}

    public static PutRequest put(String key) {
        return put(key, "");
    }

    public static PutRequest put(String key, String value) {
        return put(key, value, 0);
    }

    public static PutRequest put(String key, String value, long lease) {
        return put(key, copyFromUtf8(value)).toBuilder().setLease(lease).build();
    }

    public static PutRequest put(String key, byte[] value) {
        return put(key, ByteString.copyFrom(value));
    }

    public static PutRequest put(String key, ByteString value) {
        return put(copyFromUtf8(key), value);
    }

    public static PutRequest put(ByteString key, ByteString value) {
        return PutRequest.newBuilder().setKey(key).setValue(value).build();
    }

    public static RangeRequest get(String key) {
        return range(key, "");
    }

    public static RangeRequest get(String key, boolean serializable) {
        return get(key).toBuilder().setSerializable(serializable).build();
    }

    public static RangeRequest range(String key, String end) {
        return range(copyFromUtf8(key), copyFromUtf8(end));
    }

    public static RangeRequest range(ByteString key, ByteString end) {
        return RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
    }

    public static DeleteRangeRequest delete(String key) {
        return delete(key, "");
    }

    public static DeleteRangeRequest delete(String key, String end) {
        return delete(copyFromUtf8(key), copyFromUtf8(end));
    }

    public static DeleteRangeRequest delete(ByteString key, ByteString end) {
        return DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
    }

    public static RequestOp op(PutRequest put) {
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    public static RequestOp op(RangeRequest range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    public static RequestOp op(DeleteRangeRequest delete) {
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }

    public static TxnRequest txn(RequestOp... success) {
        return TxnRequest.newBuilder().addAllSuccess(List.of(success)).build();
    }

    public static CompactionRequest compact(long revision, boolean physical) {
        return CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(physical)
                .build();
    }

    public static WatchRequest watch(WatchCreateRequest.Builder create) {
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }

    public static LeaseGrantRequest grant(long id, long ttl) {
        return LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
    }

    public static LeaseTimeToLiveRequest timeToLive(long id, boolean keys) {
        return LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build();
    }

    public static AlarmRequest alarm(AlarmAction action, AlarmType type, long member) {
        return AlarmRequest.newBuilder()
                .setAction(action)
                .setAlarm(type)
                .setMemberID(member)
                .build();
    }

    public static MemberAddRequest addMember(String peerUrl, boolean learner) {
        return MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl)
                .setIsLearner(learner)
                .build();
    }

    public static MemberUpdateRequest updateMember(long id, String peerUrl) {
        return MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(peerUrl).build();
    }

    public static AuthenticateRequest authenticate(String user, String password) {
        return AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    public static AuthUserAddRequest addUser(String user, String password) {
        return AuthUserAddRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    public static AuthUserChangePasswordRequest changePassword(String user, String password) {
        return AuthUserChangePasswordRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    public static AuthUserGrantRoleRequest grantRole(String user, String role) {
        return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
    }
}
