package io.metastore.server.compat.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseLeasesResponse;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares authorization in etcd and MetaStore for every method and kind of caller. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class AuthIT {

    @TempDir
    Path directory;

    /**
     * With auth enabled, calls with no token, an invalid token and an expired token, and as users with no role, with
     * access to other keys and with the root role.
     */
    @Test
    void authorizationMatchesEtcdForEveryMethodAndCaller() {
        try (ProcessMember a = member(Binaries.etcd(), "a");
                ProcessMember b = member(Binaries.metastore(), "b");
                Side first = new Side("etcd", a, ProcessMember::channel);
                Side second = new Side("metastore", b, ProcessMember::channel)) {
            LockStep run = new LockStep(0, first, second);
            AuthRun users = new AuthRun(run);
            for (String user : new String[] {"plain", "limited", "admin"}) {
                addUser(users, user);
                users.remember(user, "p");
            }
            addUser(users, "gone");
            users.call(
                    AuthRun.NOBODY,
                    AuthGrpc.getRoleAddMethod(),
                    AuthRoleAddRequest.newBuilder().setName("m").build());
            users.call(
                    AuthRun.NOBODY,
                    AuthGrpc.getRoleGrantPermissionMethod(),
                    AuthRoleGrantPermissionRequest.newBuilder()
                            .setName("m")
                            .setPerm(Permission.newBuilder()
                                    .setPermType(Permission.Type.READWRITE)
                                    .setKey(Keys.utf8("m"))
                                    .setRangeEnd(Keys.utf8("n")))
                            .build());
            grantRole(users, "limited", "m");
            grantRole(users, "admin", "root");
            users.enableWithRoot();
            for (String user : new String[] {"plain", "limited", "admin", "gone"}) {
                users.authenticate(user, "p");
            }
            users.call(
                    "admin",
                    AuthGrpc.getUserDeleteMethod(),
                    AuthUserDeleteRequest.newBuilder().setName("gone").build());
            listLeasesWithAndWithoutKeys(users);
            for (String caller : new String[] {AuthRun.NOBODY, AuthRun.GARBAGE, "gone", "plain", "limited"}) {
                EveryMethod.harmless(Keys.utf8("k")).forEach(call -> users.call(caller, call));
                EveryMethod.refused().forEach(call -> users.call(caller, call));
                everyRange(users, caller);
            }
            EveryMethod.harmless(Keys.utf8("k")).forEach(call -> users.call("admin", call));
            everyRange(users, "admin");
            System.out.printf("auth: every method for every caller%n%s%n", run.summary());
            assertThat(run.calls().keySet())
                    .containsAll(EveryMethod.served().stream()
                            .map(MethodDescriptor::getFullMethodName)
                            .toList());
        }
    }

    @Test
    void etcdResponsesMatchAccessTable() throws Exception {
        AccessTable table = new AccessTable(directory);
        try (ProcessMember etcd = member(Binaries.etcd().withFlags("--auth-token=" + table.tokenOptions()), "etcd")) {
            ManagedChannel channel = etcd.channel();
            String actual = table.of(channel);
            channel.shutdownNow();
            // Replace the checked-in table with this file when calls are added.
            Files.writeString(Path.of("target", "access.txt"), actual);
            assertThat(actual).isEqualTo(AccessTable.expected());
        }
    }

    private static void listLeasesWithAndWithoutKeys(AuthRun users) {
        long[] ids = {901, 902};
        for (long id : ids) {
            users.call("limited", LeaseGrpc.getLeaseGrantMethod(), Requests.grant(id, 600));
        }
        users.call(
                "limited",
                KVGrpc.getPutMethod(),
                PutRequest.newBuilder().setKey(Keys.utf8("m")).setLease(ids[0]).build());
        RpcResult ofEtcd =
                users.call("limited", LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
        assertThat(ofEtcd.message(LeaseLeasesResponse.class).getLeasesCount()).isEqualTo(ids.length);
        for (long id : ids) {
            users.call(
                    "limited",
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseRevokeRequest.newBuilder().setID(id).build());
        }
    }

    private static void addUser(AuthRun users, String name) {
        users.call(AuthRun.NOBODY, AuthGrpc.getUserAddMethod(), Requests.addUser(name, "p"));
    }

    private static void grantRole(AuthRun users, String user, String role) {
        users.call(AuthRun.NOBODY, AuthGrpc.getUserGrantRoleMethod(), Requests.grantRole(user, role));
    }

    private static void everyRange(AuthRun users, String caller) {
        for (Keys.Range range : EveryMethod.RANGES) {
            EveryMethod.ofRange(range).forEach(call -> users.call(caller, call));
            users.watch(
                    caller,
                    WatchCreateRequest.newBuilder()
                            .setKey(range.key())
                            .setRangeEnd(range.end())
                            .build());
        }
    }

    private ProcessMember member(Program program, String name) {
        return new ProcessMember(program.withFlags("--unsafe-no-fsync", "--bcrypt-cost=4"), directory.resolve(name))
                .start();
    }
}
