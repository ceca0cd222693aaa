package io.metastore.bench.workload;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.Permission;
import io.metastore.bench.CommandRun;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(90)
@Tag("long")
class SecureWorkloadTest {
    @Test
    void restrictedUserRunsWorkloadsOverTls(@TempDir Path directory) throws Exception {
        try (MetaStoreServer member = MetaStoreServer.builder()
                .dataDir(directory)
                .option(Flag.LISTEN_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.ADVERTISE_CLIENT_URLS, "https://127.0.0.1:0")
                .option(Flag.AUTO_TLS, "true")
                .option(Flag.BCRYPT_COST, "4")
                .build()
                .start()) {
            enableAuth(AuthGrpc.newBlockingStub(member.channel()));
            String command = "workload W1 W4 --workers=2 --ops=5 --watchers=2 --warmup-seconds=0 --endpoint="
                    + member.clientEndpoints().getFirst() + " --cacert="
                    + directory.resolve("fixtures/client/cert.pem");

            for (String client : List.of("grpc", "jetcd")) {
                CommandRun run = run(command + " --user=load:pass:word --key-prefix=/load --client=" + client);
                assertThat(run.out()).as(run.err()).contains("| events | 10 |", "| log-fsyncs-per-op |");
                assertThat(run.exitCode()).isZero();
            }
            assertThat(run(command + " --user=load:pass:word").err())
                    .contains("permission denied", "/metastore-bench/", "--key-prefix");
            CommandRun compacting = run(command + " --user=load:pass:word --key-prefix=/load/ --compact");
            assertThat(compacting.out()).contains("| events | 10 |", "cannot compact: PERMISSION_DENIED");
            assertThat(compacting.exitCode()).isEqualTo(1);
            assertThat(run(command + " --user=load:wrong").err())
                    .contains("authentication failed")
                    .doesNotContain("wrong");
        }
    }

    private static CommandRun run(String command) {
        return CommandRun.of(List.of(command.split(" ")));
    }

    private static void enableAuth(AuthGrpc.AuthBlockingStub auth) {
        for (String name : List.of("root", "load")) {
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setPassword("pass:word")
                    .build());
            auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
            auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                    .setUser(name)
                    .setRole(name)
                    .build());
        }
        auth.roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName("load")
                .setPerm(Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(copyFromUtf8("/load/"))
                        .setRangeEnd(copyFromUtf8("/load0")))
                .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }
}
