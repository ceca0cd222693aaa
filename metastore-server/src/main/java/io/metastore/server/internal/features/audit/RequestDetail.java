package io.metastore.server.internal.features.audit;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthRoleRevokePermissionRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserGetRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.AuthUserRevokeRoleRequest;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.LeaderRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.ProclaimRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.ResignRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;

/**
 * The audited fields of a request: keys, names and IDs. This is an allowlist, so values, passwords
 * and hashes cannot reach the log.
 */
final class RequestDetail {
    /** Longer keys are truncated in the log. */
    static final int MAX_KEY_BYTES = 1 << 10;
    /** The most ranges logged per transaction. Reads and writes count separately, so neither can hide the other. */
    static final int MAX_RANGES = 256;

    private final JsonWriter line;
    private int ranges;
    private int reads;
    private int writes;

    RequestDetail(JsonWriter line) {
        this.line = line;
    }

    void write(MessageLite request) throws IOException {
        ranges = 0;
        reads = 0;
        writes = 0;
        switch (request) {
            case PutRequest put -> {
                key(put.getKey());
                id("lease", put.getLease());
            }
            case RangeRequest get -> onlyRange(get.getKey(), get.getRangeEnd());
            case TxnRequest txn -> {
                txn(txn);
                endRanges();
            }
            case DeleteRangeRequest delete -> onlyRange(delete.getKey(), delete.getRangeEnd());
            case WatchCreateRequest watch -> onlyRange(watch.getKey(), watch.getRangeEnd());
            case CompactionRequest compact -> line.name("compact").value(compact.getRevision());
            case LeaseGrantRequest grant -> id("lease", grant.getID());
            case LeaseRevokeRequest revoke -> id("lease", revoke.getID());
            case LeaseTimeToLiveRequest timeToLive -> id("lease", timeToLive.getID());
            case LeaseKeepAliveRequest keepAlive -> id("lease", keepAlive.getID());
            case LockRequest lock -> {
                key(lock.getName());
                id("lease", lock.getLease());
            }
            case UnlockRequest unlock -> key(unlock.getKey());
            case CampaignRequest campaign -> {
                key(campaign.getName());
                id("lease", campaign.getLease());
            }
            case ProclaimRequest proclaim -> key(proclaim.getLeader().getKey());
            case ResignRequest resign -> key(resign.getLeader().getKey());
            case LeaderRequest leader -> key(leader.getName());
            case AuthenticateRequest authenticate -> name("name", authenticate.getName());
            case AuthUserAddRequest add -> name("name", add.getName());
            case AuthUserGetRequest get -> name("name", get.getName());
            case AuthUserDeleteRequest delete -> name("name", delete.getName());
            case AuthUserChangePasswordRequest change -> name("name", change.getName());
            case AuthUserGrantRoleRequest grant -> {
                name("name", grant.getUser());
                name("role", grant.getRole());
            }
            case AuthUserRevokeRoleRequest revoke -> {
                name("name", revoke.getName());
                name("role", revoke.getRole());
            }
            case AuthRoleAddRequest add -> name("role", add.getName());
            case AuthRoleGetRequest get -> name("role", get.getRole());
            case AuthRoleDeleteRequest delete -> name("role", delete.getRole());
            case AuthRoleGrantPermissionRequest grant -> {
                name("role", grant.getName());
                name("permission", grant.getPerm().getPermType().name());
                onlyRange(grant.getPerm().getKey(), grant.getPerm().getRangeEnd());
            }
            case AuthRoleRevokePermissionRequest revoke -> {
                name("role", revoke.getRole());
                onlyRange(revoke.getKey(), revoke.getRangeEnd());
            }
            case MemberAddRequest add -> name("urls", String.join(",", add.getPeerURLsList()));
            case MemberUpdateRequest update -> {
                id("member", update.getID());
                name("urls", String.join(",", update.getPeerURLsList()));
            }
            case MemberRemoveRequest remove -> id("member", remove.getID());
            case MemberPromoteRequest promote -> id("member", promote.getID());
            case MoveLeaderRequest move -> id("member", move.getTargetID());
            case AlarmRequest alarm -> {
                name("action", alarm.getAction().name());
                name("alarm", alarm.getAlarm().name());
                id("member", alarm.getMemberID());
            }
            case DowngradeRequest downgrade -> {
                name("action", downgrade.getAction().name());
                name("version", downgrade.getVersion());
            }
            default -> {}
        }
    }

    private void txn(TxnRequest txn) throws IOException {
        for (Compare compare : txn.getCompareList()) {
            read("compare", compare.getKey(), compare.getRangeEnd());
        }
        operations(txn.getSuccessList());
        operations(txn.getFailureList());
    }

    private void operations(List<RequestOp> operations) throws IOException {
        for (RequestOp operation : operations) {
            switch (operation.getRequestCase()) {
                case REQUEST_RANGE -> {
                    RangeRequest get = operation.getRequestRange();
                    read("range", get.getKey(), get.getRangeEnd());
                }
                case REQUEST_PUT -> written("put", operation.getRequestPut().getKey(), ByteString.EMPTY);
                case REQUEST_DELETE_RANGE -> {
                    DeleteRangeRequest delete = operation.getRequestDeleteRange();
                    written("delete", delete.getKey(), delete.getRangeEnd());
                }
                case REQUEST_TXN -> txn(operation.getRequestTxn());
                case REQUEST_NOT_SET -> {}
            }
        }
    }

    private void name(String field, String name) throws IOException {
        line.name(field).value(name.substring(0, Math.min(name.length(), MAX_KEY_BYTES)));
    }

    /** Writes a non-zero ID in etcdctl's format. */
    private void id(String field, long id) throws IOException {
        if (id != 0) {
            line.name(field).value(Long.toHexString(id));
        }
    }

    private void key(ByteString key) throws IOException {
        onlyRange(key, ByteString.EMPTY);
    }

    private void onlyRange(ByteString key, ByteString end) throws IOException {
        range("", key, end);
        endRanges();
    }

    private void read(String operation, ByteString key, ByteString end) throws IOException {
        if (++reads <= MAX_RANGES) {
            range(operation, key, end);
        }
    }

    private void written(String operation, ByteString key, ByteString end) throws IOException {
        if (++writes <= MAX_RANGES) {
            range(operation, key, end);
        }
    }

    private void range(String operation, ByteString key, ByteString end) throws IOException {
        if (++ranges == 1) {
            line.name("keys").beginArray();
        }
        line.beginObject();
        if (!operation.isEmpty()) {
            line.name("op").value(operation);
        }
        line.name("key").value(textOf(key));
        if (!end.isEmpty()) {
            line.name("end").value(textOf(end));
        }
        if (key.size() > MAX_KEY_BYTES || end.size() > MAX_KEY_BYTES) {
            line.name("cut").value(true);
        }
        line.endObject();
    }

    /** Bytes other than printable ASCII become {@code \xNN}, and a backslash is doubled. */
    private static String textOf(ByteString key) {
        int length = Math.min(key.size(), MAX_KEY_BYTES);
        StringBuilder text = new StringBuilder(length);
        for (int i = 0; i < length; i++) {
            byte octet = key.byteAt(i);
            if (octet == '\\') {
                text.append("\\\\");
            } else if (octet < ' ' || octet > '~') {
                HexFormat.of().toHexDigits(text.append("\\x"), octet);
            } else {
                text.append((char) octet);
            }
        }
        return text.toString();
    }

    private void endRanges() throws IOException {
        if (ranges > 0) {
            line.endArray();
        }
        if (reads + writes > ranges) {
            line.name("more_keys").value((long) reads + writes - ranges);
        }
    }
}
