package io.metastore.server.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.tls.ClientFiles;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the first-cluster tutorial with the packaged server, and then moves to a standby in another trust domain. Every
 * certificate has only a URI, every file repeats its root, and every connection verifies both sides.
 */
@Timeout(420)
class UriOnlyClusterIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String SOURCE = "spiffe://east.test/etcd";
    private static final String STANDBY = "spiffe://west.test/etcd";
    private static final String ADMIN = "spiffe://east.test/admin";

    @TempDir
    Path directory;

    private TestCertificate east;
    private TestCertificate west;
    private Path bundle;
    private Path admin;

    @BeforeEach
    void issueCertificates() throws Exception {
        east = TestCertificate.rootOf("east.test");
        west = TestCertificate.rootOf("west.test");
        bundle = Files.writeString(directory.resolve("bundle.pem"), east.pem() + west.pem());
        admin = issue(east, ADMIN);
    }

    @Test
    void clusterLosesADiskIsRestoredAndMovesToAStandby() throws Exception {
        Path backup = directory.resolve("backup");
        Path standbyFile = issue(west, STANDBY);
        try (ProcessCluster source = cluster("source", 3, SOURCE, issue(east, SOURCE), "--backup-dir=" + backup)) {
            source.start();
            enableAuth(source.member(0));
            put(source.member(0), "greeting");
            assertThat(has(source.member(1), "greeting")).isTrue();
            assertThat(call(source.member(2), SOURCE, "stats", "prefixes")).contains("keys");
            call(
                    source.member(2),
                    SOURCE,
                    "snapshot",
                    "save",
                    directory.resolve("saved.db").toString());

            wipe(source.member(2));
            source.member(2).start();
            assertThat(has(source.member(2), "greeting")).isTrue();

            Eventually.answer(
                    TIMEOUT,
                    () -> run(
                            "backup",
                            "export",
                            backup.toString(),
                            "--to-revision=2",
                            "--output=" + directory.resolve("latest.db")));
            restore(source, directory.resolve("latest.db"));
            assertThat(has(source.member(0), "greeting")).isTrue();

            try (ProcessCluster standby = cluster(
                    "standby",
                    1,
                    STANDBY,
                    standbyFile,
                    "--standby-of="
                            + source.members().stream()
                                    .map(ProcessMember::clientUrl)
                                    .collect(Collectors.joining(",")),
                    "--standby-cacert=" + bundle,
                    "--standby-cert=" + standbyFile,
                    "--standby-key=" + standbyFile,
                    "--standby-server-uri=" + SOURCE)) {
                ProcessMember follower = standby.start().member(0);
                put(source.member(1), "later");
                Eventually.answer(TIMEOUT, () -> call(follower, STANDBY, "standby", "promote", "--fence"));

                put(follower, "promoted");
                for (String key : List.of("greeting", "later", "promoted")) {
                    assertThat(has(follower, key)).as(key).isTrue();
                }
            }
        }
    }

    private ProcessCluster cluster(String name, int size, String id, Path own, String... flags) throws Exception {
        Program program = Binaries.metastore()
                .withFlags(flags)
                .withFlags(
                        "--memory-budget=256MiB",
                        "--peer-cert-allowed-uri=" + id,
                        "--client-cert-allowed-uri=" + ADMIN + "," + STANDBY,
                        "--client-cert-uri-as-user");
        for (String port : List.of("--", "--peer-")) {
            program = program.withFlags(
                    port + "cert-file=" + own,
                    port + "key-file=" + own,
                    port + "trusted-ca-file=" + bundle,
                    port + "client-cert-auth");
        }
        // The harness reads its file into a key store, which rejects a repeated root. It only selects https here.
        TestCa.Issued unused = new TestCa(directory, name).issue("unused");
        ProcessCluster cluster = ProcessCluster.of(
                program,
                directory.resolve(name),
                size,
                member -> member.withMutualTls(bundle, unused.certificate(), unused.key()));
        for (ProcessMember member : cluster.members()) {
            member.runBy(program).inState("auto");
        }
        return cluster;
    }

    private void enableAuth(ProcessMember member) {
        with(member, channel -> {
            AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
            for (String user : List.of("root", ADMIN, STANDBY)) {
                auth.userAdd(AuthUserAddRequest.newBuilder()
                        .setName(user)
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
                auth.userGrantRole(Requests.grantRole(user, "root"));
            }
            return auth.authEnable(AuthEnableRequest.getDefaultInstance());
        });
    }

    private void restore(ProcessCluster cluster, Path snapshot) throws Exception {
        String members = cluster.members().stream()
                .map(member -> member.memberName() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        for (ProcessMember member : cluster.members()) {
            wipe(member);
        }
        for (ProcessMember member : cluster.members()) {
            run(
                    "snapshot",
                    "restore",
                    snapshot.toString(),
                    "--name=" + member.memberName(),
                    "--data-dir=" + member.dataDir(),
                    "--initial-advertise-peer-urls=" + member.peerUrl(),
                    "--initial-cluster=" + members,
                    "--initial-cluster-token=restored-1");
        }
        cluster.start();
    }

    private static void wipe(ProcessMember member) throws Exception {
        member.kill();
        MoreFiles.deleteRecursively(member.dataDir(), RecursiveDeleteOption.ALLOW_INSECURE);
    }

    private void put(ProcessMember member, String key) throws Exception {
        Eventually.answer(TIMEOUT, () -> with(member, channel -> kv(channel).put(Requests.put(key))));
    }

    private boolean has(ProcessMember member, String key) throws Exception {
        RangeRequest range = Requests.get(key);
        return Eventually.answer(
                                TIMEOUT,
                                () -> with(member, channel -> kv(channel).range(range)))
                        .getCount()
                == 1;
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    private <T> T with(ProcessMember member, Function<ManagedChannel, T> call) {
        ClientTls tls = ClientTls.ofPem(new ClientFiles(bundle, admin, admin, true, List.of(SOURCE, STANDBY)));
        ManagedChannel channel =
                member.channelBuilder().sslContext(tls.context()).build();
        try {
            return call.apply(channel);
        } finally {
            channel.shutdownNow();
        }
    }

    private String call(ProcessMember member, String id, String... command) throws Exception {
        List<String> line = new ArrayList<>(List.of(command));
        line.addAll(List.of(
                "--endpoints=" + member.endpoint(),
                "--server-uri=" + id,
                "--cacert=" + bundle,
                "--cert=" + admin,
                "--key=" + admin));
        return run(line.toArray(String[]::new));
    }

    /** Runs a subcommand of the packaged server, and throws if it fails. */
    private String run(String... arguments) throws Exception {
        Program program = Binaries.metastore().withFlags(arguments);
        Path output = Files.createTempFile(directory, "command", ".out");
        ProcessBuilder builder =
                new ProcessBuilder(program.command()).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(program.environment());
        Process process = builder.start();
        try {
            if (process.waitFor() != 0) {
                throw new IllegalStateException(program.command() + ": " + Files.readString(output));
            }
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }

    private Path issue(TestCertificate root, String id) throws Exception {
        return Files.writeString(
                Files.createTempFile(directory, "svid", ".pem"),
                root.issue().ca().issueWorkload(id).istioFile());
    }
}
