package io.metastore.server.internal.services.grpc.auth;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthDisableRequest;
import io.metastore.api.rpc.AuthDisableResponse;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthEnableResponse;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleAddResponse;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleDeleteResponse;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.AuthRoleGetResponse;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionResponse;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.AuthRoleListResponse;
import io.metastore.api.rpc.AuthRoleRevokePermissionRequest;
import io.metastore.api.rpc.AuthRoleRevokePermissionResponse;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthStatusResponse;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserAddResponse;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserChangePasswordResponse;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserDeleteResponse;
import io.metastore.api.rpc.AuthUserGetRequest;
import io.metastore.api.rpc.AuthUserGetResponse;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.AuthUserGrantRoleResponse;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.AuthUserListResponse;
import io.metastore.api.rpc.AuthUserRevokeRoleRequest;
import io.metastore.api.rpc.AuthUserRevokeRoleResponse;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.AuthenticateResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.Role;
import io.metastore.api.rpc.User;
import io.metastore.server.internal.base.auth.Passwords;
import io.metastore.server.internal.base.auth.Tokens;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.services.grpc.wire.ReservedReads;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.internal.services.grpc.wire.UnaryResponse;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * etcdserverpb.Auth (etcd: v3_server.go, server/auth/store.go). Changes go through the log with their passwords already
 * hashed. Everything else is a linearizable read of the local state.
 */
public final class AuthService extends AuthGrpc.AuthImplBase {
    private final Parts parts;
    private final Logins logins;

    /**
     * The service's dependencies.
     * @param submit proposes a command
     */
    public record Parts(
            Access access,
            Tokens tokens,
            Passwords passwords,
            LoginBackoff backoff,
            ReadGate gate,
            BiFunction<Requester, Command, CompletableFuture<Outcome>> submit,
            LongSupplier revision,
            ResponseHeaders headers,
            ReservedReads reads) {}

    public AuthService(Parts parts) {
        this.parts = parts;
        this.logins = new Logins(parts);
    }

    private AuthState state() {
        return parts.access().state();
    }

    @Override
    public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> client) {
        // Retain only these fields of the request while it waits.
        String name = request.getName();
        String password = Passwords.beginning(request.getPassword());
        InetAddress from = Credentials.current().address();
        Context call = Context.current();
        readBarrier()
                .thenCompose(now -> logins.logIn(from, name, password, call))
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    // ---- mutations

    @Override
    public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> client) {
        change(
                new AuthChange.Enable(),
                client,
                header -> AuthEnableResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> client) {
        change(
                new AuthChange.Disable(),
                client,
                header -> AuthDisableResponse.newBuilder().setHeader(header).build());
    }

    /** If the request has a hash and no password, the hash is stored as sent. */
    @Override
    public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> client) {
        Credentials caller = Credentials.current();
        Requester requester = Requester.current();
        AuthUserAddRequest.Builder hashed = request.toBuilder().clearPassword().clearHashedPassword();
        boolean hasPassword = !request.getOptions().getNoPassword();
        withPassword(
                        hasPassword ? request.getPassword() : "",
                        caller,
                        () -> hasPassword
                                ? hashOf(request.getPassword(), request.getHashedPassword())
                                : CompletableFuture.completedFuture(""))
                .thenCompose(hash -> submit(
                        requester,
                        caller,
                        new AuthChange.AddUser(hashed.setHashedPassword(hash).build())))
                .thenApply(header ->
                        AuthUserAddResponse.newBuilder().setHeader(header).build())
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    /**
     * If the request has no password, its hash is stored as sent.
     */
    @Override
    public void userChangePassword(
            AuthUserChangePasswordRequest request, StreamObserver<AuthUserChangePasswordResponse> client) {
        Credentials caller = Credentials.current();
        Requester requester = Requester.current();
        AuthUserChangePasswordRequest.Builder hashed = request.toBuilder().clearPassword();
        withPassword(request.getPassword(), caller, () -> hashOf(request.getPassword(), request.getHashedPassword()))
                .thenCompose(hash -> submit(
                        requester,
                        caller,
                        new AuthChange.ChangePassword(
                                hashed.setHashedPassword(hash).build())))
                .thenApply(header -> AuthUserChangePasswordResponse.newBuilder()
                        .setHeader(header)
                        .build())
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    /** An empty hash matches no password. Tools insert line breaks into base64, and Go's decoder skips them. */
    private CompletableFuture<String> hashOf(String password, String givenHash) {
        return password.isEmpty()
                ? CompletableFuture.completedFuture(givenHash.replace("\n", "").replace("\r", ""))
                : parts.passwords().hash(password);
    }

    /**
     * Hashing is expensive, so the caller is authorized first.
     */
    private CompletableFuture<String> withPassword(
            String password, Credentials caller, Supplier<CompletableFuture<String>> hash) {
        try {
            Passwords.check(password);
        } catch (RuntimeException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        return admitted(caller).thenCompose(ignored -> hash.get());
    }

    @Override
    public void userDelete(AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> client) {
        change(
                new AuthChange.DeleteUser(request),
                client,
                header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void userGrantRole(AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> client) {
        change(
                new AuthChange.GrantRole(request),
                client,
                header ->
                        AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void userRevokeRole(AuthUserRevokeRoleRequest request, StreamObserver<AuthUserRevokeRoleResponse> client) {
        change(
                new AuthChange.RevokeRole(request),
                client,
                header -> AuthUserRevokeRoleResponse.newBuilder()
                        .setHeader(header)
                        .build());
    }

    @Override
    public void roleAdd(AuthRoleAddRequest request, StreamObserver<AuthRoleAddResponse> client) {
        change(
                new AuthChange.AddRole(request),
                client,
                header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void roleDelete(AuthRoleDeleteRequest request, StreamObserver<AuthRoleDeleteResponse> client) {
        change(
                new AuthChange.DeleteRole(request),
                client,
                header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
    }

    @Override
    public void roleGrantPermission(
            AuthRoleGrantPermissionRequest request, StreamObserver<AuthRoleGrantPermissionResponse> client) {
        change(
                new AuthChange.GrantPermission(request),
                client,
                header -> AuthRoleGrantPermissionResponse.newBuilder()
                        .setHeader(header)
                        .build());
    }

    @Override
    public void roleRevokePermission(
            AuthRoleRevokePermissionRequest request, StreamObserver<AuthRoleRevokePermissionResponse> client) {
        change(
                new AuthChange.RevokePermission(request),
                client,
                header -> AuthRoleRevokePermissionResponse.newBuilder()
                        .setHeader(header)
                        .build());
    }

    private <R> void change(AuthChange change, StreamObserver<R> client, Function<ResponseHeader, R> response) {
        Credentials caller = Credentials.current();
        Requester requester = Requester.current();
        admitted(caller)
                .thenCompose(ignored -> submit(requester, caller, change))
                .thenApply(response)
                .whenComplete((respond, failure) -> UnaryResponse.send(client, respond, failure));
    }

    /**
     * Fails unless the caller is an administrator. The check is linearizable, so that a role granted just before is
     * visible.
     */
    private CompletableFuture<Void> admitted(Credentials credentials) {
        return readBarrier().thenRun(() -> parts.access().requireAdmin(credentials));
    }

    private CompletableFuture<ResponseHeader> submit(Requester requester, Credentials credentials, AuthChange change) {
        return parts.submit()
                .apply(requester, parts.access().asked(credentials, new Command.ChangeAuth(change)))
                .thenApply(outcome -> parts.headers().at(outcome.orThrow().revision()));
    }

    // ---- queries

    @Override
    public void authStatus(AuthStatusRequest request, StreamObserver<AuthStatusResponse> client) {
        respond(client, () -> {
            AuthState auth = state();
            return AuthStatusResponse.newBuilder()
                    .setHeader(header())
                    .setEnabled(auth.enabled())
                    .setAuthRevision(auth.revision())
                    .build();
        });
    }

    @Override
    public void userGet(AuthUserGetRequest request, StreamObserver<AuthUserGetResponse> client) {
        Credentials credentials = Credentials.current();
        respond(client, () -> {
            AuthState auth = state();
            Caller caller = parts.access().callerOf(credentials);
            Access.require(auth.refusalToSeeUser(caller, request.getName()));
            User user = auth.user(request.getName()).orElseThrow(EtcdError.USER_NOT_FOUND::exception);
            return AuthUserGetResponse.newBuilder()
                    .setHeader(header())
                    .addAllRoles(user.getRolesList())
                    .build();
        });
    }

    @Override
    public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> client) {
        Credentials credentials = Credentials.current();
        respond(client, () -> {
            parts.access().requireAdmin(credentials);
            return AuthUserListResponse.newBuilder()
                    .setHeader(header())
                    .addAllUsers(state().userNames())
                    .build();
        });
    }

    @Override
    public void roleGet(AuthRoleGetRequest request, StreamObserver<AuthRoleGetResponse> client) {
        Credentials credentials = Credentials.current();
        respond(client, () -> {
            AuthState auth = state();
            Caller caller = parts.access().callerOf(credentials);
            Access.require(auth.refusalToSeeRole(caller, request.getRole()));
            Role role = auth.role(request.getRole()).orElseThrow(EtcdError.ROLE_NOT_FOUND::exception);
            return AuthRoleGetResponse.newBuilder()
                    .setHeader(header())
                    .addAllPerm(auth.shownPermissions(role))
                    .build();
        });
    }

    @Override
    public void roleList(AuthRoleListRequest request, StreamObserver<AuthRoleListResponse> client) {
        Credentials credentials = Credentials.current();
        respond(client, () -> {
            parts.access().requireAdmin(credentials);
            return AuthRoleListResponse.newBuilder()
                    .setHeader(header())
                    .addAllRoles(state().roleNames())
                    .build();
        });
    }

    private <R extends MessageLite> void respond(StreamObserver<R> client, Supplier<R> query) {
        parts.reads().answer(client, () -> readBarrier().thenApply(now -> query.get()));
    }

    private CompletableFuture<Void> readBarrier() {
        CompletableFuture<Void> open = new CompletableFuture<>();
        parts.gate().linearizable(() -> open.complete(null), open::completeExceptionally);
        return open;
    }

    private ResponseHeader header() {
        return parts.headers().at(parts.revision().getAsLong());
    }
}
