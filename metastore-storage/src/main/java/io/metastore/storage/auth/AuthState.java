package io.metastore.storage.auth;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.Role;
import io.metastore.api.rpc.User;
import io.metastore.storage.mvcc.KeyRange;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of users, roles and the auth-enabled flag, so all checks against it see one
 * auth revision (etcd: server/auth/store.go).
 * <p>Checks return null if access is allowed, otherwise the error. While auth is disabled,
 * everything is allowed.
 */
public final class AuthState {
    /** The state before any auth change. */
    static final AuthState INITIAL =
            new AuthState(false, 1, Collections.emptySortedMap(), Collections.emptySortedMap());

    private final boolean enabled;
    private final long revision;
    private final SortedMap<String, User> users;
    private final SortedMap<String, Role> roles;
    // Indexed on first use, because most roles are not used between two auth changes. The roles of a user are never
    // merged: that would take memory for users times permissions.
    private final Map<String, Permissions> byRole = new ConcurrentHashMap<>();
    private final Map<String, Rights> byUser = new ConcurrentHashMap<>();

    /** The permissions of one user, with a set of keys for each role. */
    private record Rights(boolean root, List<KeySet> readable, List<KeySet> writable) {
        boolean allow(KeyRange range, boolean write) {
            return root || KeySet.cover(write ? writable : readable, range);
        }
    }

    /** The maps are ordered by {@link Names#ORDER} and must not change afterwards. */
    AuthState(boolean enabled, long revision, SortedMap<String, User> users, SortedMap<String, Role> roles) {
        this.enabled = enabled;
        this.revision = revision;
        this.users = users;
        this.roles = roles;
    }

    public boolean enabled() {
        return enabled;
    }

    /**
     * The auth revision, which starts at 1 and grows with each change.
     */
    public long revision() {
        return revision;
    }

    public Optional<User> user(String name) {
        return Optional.ofNullable(users.get(name));
    }

    public Optional<Role> role(String name) {
        return Optional.ofNullable(roles.get(name));
    }

    public List<String> userNames() {
        return List.copyOf(users.keySet());
    }

    public List<String> roleNames() {
        return List.copyOf(roles.keySet());
    }

    /**
     * The users by name. Do not modify the map.
     */
    public SortedMap<String, User> users() {
        return users;
    }

    /**
     * The roles by name. Do not modify the map.
     */
    public SortedMap<String, Role> roles() {
        return roles;
    }

    /**
     * A role's permissions as reported to clients. For {@code root} these are its implicit
     * permissions.
     */
    public List<Permission> shownPermissions(Role role) {
        return role.getName().toStringUtf8().equals(Names.ROOT)
                ? List.of(Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setRangeEnd(ByteString.copyFrom(new byte[1]))
                        .build())
                : role.getKeyPermissionList();
    }

    /** Whether auth is enabled although no user has the root role. */
    public boolean lacksAdministrator() {
        return enabled && users.keySet().stream().noneMatch(user -> hasRole(user, Names.ROOT));
    }

    public boolean hasRole(String user, String role) {
        User found = users.get(user);
        return found != null && found.getRolesList().contains(role);
    }

    public @Nullable EtcdError refusalToRead(Caller caller, KeyRange range) {
        return refusal(caller, range, false);
    }

    public @Nullable EtcdError refusalToWrite(Caller caller, KeyRange range) {
        return refusal(caller, range, true);
    }

    private @Nullable EtcdError refusal(Caller caller, KeyRange range, boolean write) {
        if (!enabled) {
            return null;
        }
        if (caller.revision() == 0) {
            return EtcdError.USER_EMPTY;
        }
        if (Long.compareUnsigned(caller.revision(), revision) < 0) {
            return EtcdError.AUTH_OLD_REVISION;
        }
        return mayTouch(caller.user(), range, write) ? null : EtcdError.PERMISSION_DENIED;
    }

    /**
     * Whether the user may read the range now, regardless of the auth revision at login.
     */
    public boolean mayRead(String user, KeyRange range) {
        return !enabled || mayTouch(user, range, false);
    }

    /** The sorted, disjoint ranges for which {@link #mayRead} holds. */
    public List<KeyRange> readableRanges(String user) {
        if (mayRead(user, KeyRange.ALL)) {
            return List.of(KeyRange.ALL);
        }
        Rights known = rightsOf(user);
        return known == null ? List.of() : KeySet.union(known.readable());
    }

    /** Whether the user may write at least one key. */
    public boolean mayWriteAny(String user) {
        Rights known = rightsOf(user);
        return !enabled
                || (known != null && (known.root() || !known.writable().stream().allMatch(KeySet::isEmpty)));
    }

    private boolean mayTouch(String name, KeyRange range, boolean write) {
        Rights known = rightsOf(name);
        return known != null && known.allow(range, write);
    }

    private @Nullable Rights rightsOf(String name) {
        Rights known = byUser.get(name);
        if (known == null) {
            User user = users.get(name);
            if (user == null) {
                return null;
            }
            // A role that does not exist grants nothing.
            List<Permissions> granted = user.getRolesList().stream()
                    .filter(role -> roles.containsKey(role))
                    .map(role ->
                            byRole.computeIfAbsent(role, found -> Permissions.of(requireNonNull(roles.get(found)))))
                    .toList();
            known = new Rights(
                    user.getRolesList().contains(Names.ROOT),
                    granted.stream().map(Permissions::readable).toList(),
                    granted.stream().map(Permissions::writable).toList());
            byUser.put(name, known);
        }
        return known;
    }

    /**
     * Requires the root role. The caller's auth revision is not checked.
     */
    public @Nullable EtcdError refusalToAdminister(Caller caller) {
        if (!enabled) {
            return null;
        }
        if (caller.isNobody()) {
            return EtcdError.USER_EMPTY;
        }
        User user = users.get(caller.user());
        if (user == null) {
            return EtcdError.USER_NOT_FOUND;
        }
        return user.getRolesList().contains(Names.ROOT) ? null : EtcdError.PERMISSION_DENIED;
    }

    /** A user sees its own record, an administrator sees all. */
    public @Nullable EtcdError refusalToSeeUser(Caller caller, String name) {
        return caller.user().equals(name) ? null : refusalToAdminister(caller);
    }

    /** A user sees the roles it has, an administrator sees all. */
    public @Nullable EtcdError refusalToSeeRole(Caller caller, String name) {
        return hasRole(caller.user(), name) ? null : refusalToAdminister(caller);
    }

    /** Null for any authenticated user. */
    public @Nullable EtcdError refusalToAnonymous(Caller caller) {
        return enabled && caller.revision() == 0 ? EtcdError.USER_EMPTY : null;
    }
}
