package io.metastore.server.compat.differential;

import io.metastore.api.rpc.AuthDisableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.AuthRoleRevokePermissionRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserChangePasswordRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.AuthUserGetRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.AuthUserRevokeRoleRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.server.process.Requests;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Generates random users, roles and permissions, and toggles auth. Meanwhile every user makes every kind of request,
 * with the latest token, no token or an invalid one.
 */
final class AuthGenerator {
    private static final String[] USERS = {"root", "u1", "u2", "u3"};
    private static final String[] ROLES = {"root", "r1", "r2", "r3"};
    private static final String[] PASSWORDS = {"p", "q"};
    private static final int MAX_PERMISSIONS = 12;

    private final Random random;
    private final AuthRun users;
    private final UserRequests requests;
    private final Map<String, Integer> granted = new HashMap<>();

    AuthGenerator(long seed, AuthRun users) {
        this.random = new Random(seed);
        this.users = users;
        this.requests = new UserRequests(random);
    }

    void step() {
        int choice = random.nextInt(100);
        if (!users.isEnabled() && choice < 15) {
            users.enableWithRoot();
        } else if (users.isEnabled() && choice < 1) {
            users.call(pick(USERS), AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
        } else if (choice < 15) {
            logIn();
        } else if (choice < 45) {
            manage(random.nextInt(4) > 0 ? "root" : caller());
        } else if (choice < 55) {
            query(caller());
        } else if (choice < 60) {
            users.watch(caller(), requests.watch());
        } else if (choice < 65) {
            List<Rpc> every = EveryMethod.harmless(requests.key());
            users.call(caller(), every.get(random.nextInt(every.size())));
        } else {
            users.call(caller(), requests.next());
        }
    }

    private void logIn() {
        int choice = random.nextInt(10);
        if (choice == 0) {
            users.authenticate(pick(USERS), pick(PASSWORDS));
        } else if (choice == 1) {
            users.authenticate("nobody", "p");
        } else {
            users.authenticate(choice < 4 ? "root" : pick(USERS));
        }
    }

    private String caller() {
        int choice = random.nextInt(20);
        return choice == 0 ? AuthRun.NOBODY : choice == 1 ? AuthRun.GARBAGE : pick(USERS);
    }

    private String pick(String[] words) {
        return words[random.nextInt(words.length)];
    }

    private String rarely(String other, String usual) {
        return random.nextInt(15) == 0 ? other : usual;
    }

    private void manage(String caller) {
        String user = rarely("", pick(USERS));
        String role = rarely("none", pick(ROLES));
        switch (random.nextInt(12)) {
            case 0, 1 -> addUser(caller, user);
            case 2 -> changePassword(caller, user);
            case 3 ->
                users.call(
                        caller,
                        AuthGrpc.getUserDeleteMethod(),
                        AuthUserDeleteRequest.newBuilder()
                                .setName(random.nextInt(3) == 0 ? user : "nobody")
                                .build());
            case 4, 5 -> users.call(caller, AuthGrpc.getUserGrantRoleMethod(), Requests.grantRole(user, role));
            case 6 ->
                users.call(
                        caller,
                        AuthGrpc.getUserRevokeRoleMethod(),
                        AuthUserRevokeRoleRequest.newBuilder()
                                .setName(user)
                                .setRole(role)
                                .build());
            case 7 ->
                users.call(
                        caller,
                        AuthGrpc.getRoleAddMethod(),
                        AuthRoleAddRequest.newBuilder()
                                .setName(rarely("", role))
                                .build());
            case 8 ->
                users.call(
                        caller,
                        AuthGrpc.getRoleDeleteMethod(),
                        AuthRoleDeleteRequest.newBuilder()
                                .setRole(random.nextInt(3) == 0 ? role : "none")
                                .build());
            case 9, 10 -> grant(caller, role);
            default -> {
                Keys.Range range = requests.range();
                users.call(
                        caller,
                        AuthGrpc.getRoleRevokePermissionMethod(),
                        AuthRoleRevokePermissionRequest.newBuilder()
                                .setRole(role)
                                .setKey(range.key())
                                .setRangeEnd(range.end())
                                .build());
            }
        }
    }

    /** Keeps root's password fixed so that root can always log in. */
    private String passwordFor(String user) {
        return user.equals("root") ? "p" : rarely("", pick(PASSWORDS));
    }

    private void addUser(String caller, String user) {
        String password = passwordFor(user);
        boolean none = random.nextInt(8) == 0 && !user.equals("root");
        AuthUserAddRequest.Builder request =
                AuthUserAddRequest.newBuilder().setName(user).setPassword(password);
        if (none || random.nextBoolean()) {
            request.setOptions(UserAddOptions.newBuilder().setNoPassword(none));
        }
        if (random.nextInt(8) == 0 && !password.isEmpty()) {
            request.setHashedPassword("never looked at");
        }
        if (users.call(caller, AuthGrpc.getUserAddMethod(), request.build()).isOk()) {
            users.remember(user, password);
        }
    }

    private void changePassword(String caller, String user) {
        String password = passwordFor(user);
        AuthUserChangePasswordRequest.Builder request =
                AuthUserChangePasswordRequest.newBuilder().setName(user).setPassword(password);
        if (random.nextInt(4) == 0) {
            request.setHashedPassword(random.nextBoolean() ? "no base64!" : "aGFzaA==");
        }
        if (users.call(caller, AuthGrpc.getUserChangePasswordMethod(), request.build())
                .isOk()) {
            users.remember(user, password);
        }
    }

    /**
     * Grants a permission, but only up to the number per role that etcd lists in a stable order. See
     * {@link KnownDifference#PERMISSIONS_OF_EQUAL_KEYS}.
     */
    private void grant(String caller, String role) {
        if (granted.getOrDefault(role, 0) < MAX_PERMISSIONS) {
            if (users.call(caller, AuthGrpc.getRoleGrantPermissionMethod(), grant(role))
                    .isOk()) {
                granted.merge(role, 1, Integer::sum);
            }
        } else if (users.call(
                        "root",
                        AuthGrpc.getRoleDeleteMethod(),
                        AuthRoleDeleteRequest.newBuilder().setRole(role).build())
                .isOk()) {
            granted.remove(role);
        }
    }

    private AuthRoleGrantPermissionRequest grant(String role) {
        AuthRoleGrantPermissionRequest.Builder request =
                AuthRoleGrantPermissionRequest.newBuilder().setName(role);
        if (random.nextInt(12) == 0) {
            return request.build();
        }
        Keys.Range range = requests.range();
        return request.setPerm(Permission.newBuilder()
                        .setPermTypeValue(random.nextInt(3))
                        .setKey(range.key())
                        .setRangeEnd(range.end()))
                .build();
    }

    private void query(String caller) {
        switch (random.nextInt(5)) {
            case 0 ->
                users.call(
                        caller,
                        AuthGrpc.getUserGetMethod(),
                        AuthUserGetRequest.newBuilder()
                                .setName(rarely("", pick(USERS)))
                                .build());
            case 1 ->
                users.call(
                        caller,
                        AuthGrpc.getRoleGetMethod(),
                        AuthRoleGetRequest.newBuilder()
                                .setRole(rarely("", pick(ROLES)))
                                .build());
            case 2 -> users.call(caller, AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
            case 3 -> users.call(caller, AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
            default -> users.call(caller, AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
        }
    }
}
