package io.metastore.server.internal.features.standby.following;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.log.SourceAuth;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthStatusResponse;
import io.metastore.api.rpc.AuthUserGetRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.internal.remote.CallException;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.AuthStore;
import io.metastore.storage.backup.EtcdSnapshotReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/** Copies the source's users and roles. Only a snapshot has the password hashes. Thread-safe. */
public final class AuthSync {
    private final AuthStore local;
    private final StepLog log;
    private final LocalSpace space;
    private final ReentrantLock lock = new ReentrantLock(true);
    private volatile boolean hasAuthStatus = true;

    AuthSync(AuthStore local, StepLog log, LocalSpace space) {
        this.local = local;
        this.log = log;
        this.space = space;
    }

    /** Downloads a snapshot if the source shows a change. */
    public void poll(Source source) {
        source.scope().locked(lock, () -> {
            if (!isCurrent(source)) {
                space.withSnapshot(source, this::update);
            }
        });
    }

    /** Like {@link #poll}, but also finds the changes that the source does not show. */
    public void refresh(Source source) {
        poll(source);
        if (missesPasswordChanges()) {
            source.scope().locked(lock, () -> space.withSnapshot(source, this::update));
        }
    }

    /** etcd 3.4 does not report its auth revision. */
    public boolean missesPasswordChanges() {
        return !hasAuthStatus && !local.state().users().isEmpty();
    }

    public boolean isCurrent(Source source) {
        AuthState state = local.state();
        if (hasAuthStatus) {
            try {
                AuthStatusResponse status =
                        source.call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
                return status.getEnabled() == state.enabled() && status.getAuthRevision() == state.revision();
            } catch (CallException failure) {
                if (failure.status().getCode() != Status.Code.UNIMPLEMENTED) {
                    throw failure;
                }
                hasAuthStatus = false;
            }
        }
        try {
            return (state.enabled() || !isEnabled(source))
                    && hasSameUsers(source, state)
                    && hasSameRoles(source, state);
        } catch (CallException failure) {
            if (failure.error() == EtcdError.USER_NOT_FOUND || failure.error() == EtcdError.ROLE_NOT_FOUND) {
                return false;
            }
            throw failure;
        }
    }

    /** A failed login makes etcd log a warning, so only a source without auth is probed. */
    private static boolean isEnabled(Source source) {
        try {
            source.call(AuthGrpc.getAuthenticateMethod(), AuthenticateRequest.getDefaultInstance());
            return true;
        } catch (CallException failure) {
            if (failure.isTransient()) {
                throw failure;
            }
            return failure.error() != EtcdError.AUTH_NOT_ENABLED;
        }
    }

    private static boolean hasSameUsers(Source source, AuthState state) {
        return state.userNames()
                        .equals(source.call(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                                .getUsersList())
                && state.users().values().stream().allMatch(user -> {
                    AuthUserGetRequest request = AuthUserGetRequest.newBuilder()
                            .setNameBytes(user.getName())
                            .build();
                    return List.copyOf(user.getRolesList())
                            .equals(source.call(AuthGrpc.getUserGetMethod(), request)
                                    .getRolesList());
                });
    }

    private static boolean hasSameRoles(Source source, AuthState state) {
        return state.roleNames()
                        .equals(source.call(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance())
                                .getRolesList())
                && state.roles().values().stream().allMatch(role -> {
                    AuthRoleGetRequest request = AuthRoleGetRequest.newBuilder()
                            .setRoleBytes(role.getName())
                            .build();
                    List<Permission> permissions =
                            source.call(AuthGrpc.getRoleGetMethod(), request).getPermList();
                    return permissions.equals(role.getKeyPermissionList())
                            || permissions.equals(state.shownPermissions(role));
                });
    }

    private void update(EtcdSnapshotReader snapshot) throws IOException {
        EtcdSnapshotReader.Auth theirs = snapshot.auth();
        Continuity.requireAuth(local.state(), theirs);
        replace(theirs);
    }

    void copy(EtcdSnapshotReader snapshot) throws IOException {
        replace(snapshot.auth());
    }

    /** Enables auth with the users copied so far. */
    void enable() {
        AuthState state = local.state();
        replace(new EtcdSnapshotReader.Auth(true, state.revision(), state.users(), state.roles()));
    }

    private void replace(EtcdSnapshotReader.Auth auth) {
        List<SourceAuth> items = new ArrayList<>();
        auth.users()
                .values()
                .forEach(
                        user -> items.add(SourceAuth.newBuilder().addUsers(user).build()));
        auth.roles()
                .values()
                .forEach(
                        role -> items.add(SourceAuth.newBuilder().addRoles(role).build()));
        SourceAuth.Builder part = SourceAuth.newBuilder();
        long bytes = 0;
        for (SourceAuth item : items) {
            part.mergeFrom(item);
            bytes += item.getSerializedSize();
            if (bytes >= StepLog.STEP_BYTES) {
                log.append(StandbyStep.newBuilder().setAuth(part));
                part.clear();
                bytes = 0;
            }
        }
        log.commit(StandbyStep.newBuilder()
                .setAuth(part.setLast(true).setEnabled(auth.enabled()).setRevision(auth.revision())));
    }
}
