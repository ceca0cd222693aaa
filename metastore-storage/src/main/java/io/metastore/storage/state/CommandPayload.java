package io.metastore.storage.state;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import io.metastore.api.log.AddMember;
import io.metastore.api.log.Caller;
import io.metastore.api.log.FoundCluster;
import io.metastore.api.log.KeepOnlyMember;
import io.metastore.api.log.LogCommand;
import io.metastore.api.log.LogIn;
import io.metastore.api.log.NoOp;
import io.metastore.api.log.PromoteMember;
import io.metastore.api.log.RemoveMember;
import io.metastore.api.log.RevokeExpired;
import io.metastore.api.log.SetClusterVersion;
import io.metastore.api.log.SetDowngrade;
import io.metastore.api.log.SkipRevisions;
import io.metastore.api.log.UpdateMember;
import io.metastore.api.rpc.AuthDisableRequest;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.cluster.ClusterVersion;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A command in its log form: the number and content of its field in {@link LogCommand}, and its caller. */
record CommandPayload(
        int field, MessageLite message, @Nullable Caller caller) {

    /** The switch tests its cases in order, so the most frequent commands come first. */
    static CommandPayload of(Command command) {
        return switch (command) {
            case Command.Put(var request) -> of(LogCommand.PUT_FIELD_NUMBER, request);
            case Command.Txn(var request) -> of(LogCommand.TXN_FIELD_NUMBER, request);
            case Command.DeleteRange(var request) -> of(LogCommand.DELETE_RANGE_FIELD_NUMBER, request);
            case Command.Asked(var caller, var asked) -> of(asked).askedBy(caller.user(), caller.revision());
            case Command.Compact(var request) -> of(LogCommand.COMPACTION_FIELD_NUMBER, request);
            case Command.LeaseGrant(var request) -> of(LogCommand.LEASE_GRANT_FIELD_NUMBER, request);
            case Command.LeaseRevoke(var request) -> of(LogCommand.LEASE_REVOKE_FIELD_NUMBER, request);
            case Command.LeaseCheckpoint(var request) -> of(LogCommand.LEASE_CHECKPOINT_FIELD_NUMBER, request);
            case Command.RevokeExpired(var ids, long term) ->
                of(
                        LogCommand.REVOKE_EXPIRED_FIELD_NUMBER,
                        RevokeExpired.newBuilder().addAllIds(ids).setTerm(term));
            case Command.Alarm(var request) -> of(LogCommand.ALARM_FIELD_NUMBER, request);
            case Command.ChangeAuth(var change) -> of(change);
            case Command.LogIn(var user, var token) ->
                of(
                        LogCommand.LOG_IN_FIELD_NUMBER,
                        LogIn.newBuilder().setUser(user).setToken(token));
            case Command.LogOut(var token) -> of(new Command.LogIn("", token));
            case Command.PublishMember(var member) -> of(LogCommand.PUBLISH_MEMBER_FIELD_NUMBER, member.toProto());
            case Command.FoundCluster(var members) ->
                of(
                        LogCommand.FOUND_CLUSTER_FIELD_NUMBER,
                        FoundCluster.newBuilder()
                                .addAllMembers(
                                        members.stream().map(Member::toProto).toList()));
            case Command.AddMember(var member, int maxLearners) ->
                of(
                        LogCommand.ADD_MEMBER_FIELD_NUMBER,
                        AddMember.newBuilder().setMember(member.toProto()).setMaxLearners(maxLearners));
            case Command.RemoveMember(long id) ->
                of(
                        LogCommand.REMOVE_MEMBER_FIELD_NUMBER,
                        RemoveMember.newBuilder().setId(id));
            case Command.UpdateMember(long id, var peerUrls) ->
                of(
                        LogCommand.UPDATE_MEMBER_FIELD_NUMBER,
                        UpdateMember.newBuilder().setId(id).addAllPeerUrls(peerUrls));
            case Command.PromoteMember(long id) ->
                of(
                        LogCommand.PROMOTE_MEMBER_FIELD_NUMBER,
                        PromoteMember.newBuilder().setId(id));
            case Command.KeepOnlyMember(long id) ->
                of(
                        LogCommand.KEEP_ONLY_MEMBER_FIELD_NUMBER,
                        KeepOnlyMember.newBuilder().setId(id));
            case Command.SetClusterVersion(var version) ->
                of(
                        LogCommand.SET_CLUSTER_VERSION_FIELD_NUMBER,
                        SetClusterVersion.newBuilder().setVersion(version));
            case Command.SetDowngrade(var target) ->
                of(
                        LogCommand.SET_DOWNGRADE_FIELD_NUMBER,
                        SetDowngrade.newBuilder()
                                .setTarget(target.map(ClusterVersion::full).orElse("")));
            case Command.Standby(var step) -> of(LogCommand.STANDBY_FIELD_NUMBER, step);
            case Command.SkipRevisions(long after, long clock) ->
                of(
                        LogCommand.SKIP_REVISIONS_FIELD_NUMBER,
                        SkipRevisions.newBuilder().setAfter(after).setClock(clock));
            case Command.MergeLevels(var levels) ->
                of(LogCommand.NO_OP_FIELD_NUMBER, NoOp.newBuilder().setLevels(levels));
            case Command.NoOp() -> of(LogCommand.NO_OP_FIELD_NUMBER, NoOp.getDefaultInstance());
        };
    }

    private static CommandPayload of(AuthChange change) {
        return switch (change) {
            case AuthChange.Enable() -> of(LogCommand.AUTH_ENABLE_FIELD_NUMBER, AuthEnableRequest.getDefaultInstance());
            case AuthChange.Disable() ->
                of(LogCommand.AUTH_DISABLE_FIELD_NUMBER, AuthDisableRequest.getDefaultInstance());
            case AuthChange.AddUser(var request) -> of(LogCommand.AUTH_USER_ADD_FIELD_NUMBER, request);
            case AuthChange.DeleteUser(var request) -> of(LogCommand.AUTH_USER_DELETE_FIELD_NUMBER, request);
            case AuthChange.ChangePassword(var request) ->
                of(LogCommand.AUTH_USER_CHANGE_PASSWORD_FIELD_NUMBER, request);
            case AuthChange.GrantRole(var request) -> of(LogCommand.AUTH_USER_GRANT_ROLE_FIELD_NUMBER, request);
            case AuthChange.RevokeRole(var request) -> of(LogCommand.AUTH_USER_REVOKE_ROLE_FIELD_NUMBER, request);
            case AuthChange.AddRole(var request) -> of(LogCommand.AUTH_ROLE_ADD_FIELD_NUMBER, request);
            case AuthChange.DeleteRole(var request) -> of(LogCommand.AUTH_ROLE_DELETE_FIELD_NUMBER, request);
            case AuthChange.GrantPermission(var request) ->
                of(LogCommand.AUTH_ROLE_GRANT_PERMISSION_FIELD_NUMBER, request);
            case AuthChange.RevokePermission(var request) ->
                of(LogCommand.AUTH_ROLE_REVOKE_PERMISSION_FIELD_NUMBER, request);
        };
    }

    private static CommandPayload of(int field, MessageLite.Builder message) {
        return of(field, message.build());
    }

    private static CommandPayload of(int field, MessageLite message) {
        return new CommandPayload(field, message, null);
    }

    private CommandPayload askedBy(String user, long authRevision) {
        return new CommandPayload(
                field,
                message,
                Caller.newBuilder().setUser(user).setAuthRevision(authRevision).build());
    }

    int size() {
        int size = CodedOutputStream.computeMessageSize(field, message);
        return caller == null
                ? size
                : size + CodedOutputStream.computeMessageSize(LogCommand.CALLER_FIELD_NUMBER, caller);
    }

    void writeTo(CodedOutputStream out) throws IOException {
        if (caller != null) {
            out.writeMessage(LogCommand.CALLER_FIELD_NUMBER, caller);
        }
        out.writeMessage(field, message);
    }
}
