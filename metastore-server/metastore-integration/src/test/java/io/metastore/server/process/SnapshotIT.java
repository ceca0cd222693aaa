package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleGetRequest;
import io.metastore.api.rpc.AuthRoleGrantPermissionRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Permission;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots of etcd and MetaStore restore to the same store, with either server's restore tool. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class SnapshotIT {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
    private static final long LEASE = 77;
    private static final long COMPACTED = 20;

    @TempDir
    Path directory;

    /** The exit code and output of a command. */
    private record Run(int exitCode, String out, String err) {
        /** Returns the first error line. */
        String error() {
            return err.lines()
                    .filter(line -> line.startsWith("Error: "))
                    .findFirst()
                    .orElse("no error: " + err);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd", "metastore"})
    void restoredStoreIsIdenticalForEverySourceAndTarget(String source) throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        List<String> before;
        try (ProcessMember member = member(program(source), "source").start()) {
            fill(member);
            before = contents(member);
            // etcd sets its storage version up to four seconds after it starts.
            Eventually.await(Duration.ofSeconds(60), member::logTail, () -> hasStorageVersion(member));
            Run saved = run(
                    Binaries.etcdctl(),
                    "--endpoints=" + member.endpoint(),
                    "--user=root:secret",
                    "snapshot",
                    "save",
                    snapshot.toString());
            assertThat(saved.exitCode()).as(saved.err()).isZero();
            assertThat(saved.out()).contains("Server version 3.7.0");
        }
        for (String format : List.of("json", "table")) {
            Run reference = run(Binaries.etcdutl(), "snapshot", "status", snapshot.toString(), "-w", format);
            Run ours = run(launcher(), "snapshot", "status", snapshot.toString(), "-w", format);
            assertThat(reference.exitCode()).as(reference.err()).isZero();
            assertThat(ours.out()).isEqualTo(reference.out());
        }
        for (String target : List.of("etcd", "metastore")) {
            try (ProcessMember member = member(program(target), "in-" + target)) {
                Run restored = restore(target, member, snapshot, "--bump-revision=0");
                assertThat(restored.exitCode()).as(restored.err()).isZero();

                member.start();

                assertThat(contents(member)).as("from %s to %s", source, target).isEqualTo(before);
                assertAcceptsPutAndCompaction(member);
                if (target.equals("metastore")) {
                    put(member, "later");
                    member.kill();
                    member.start();
                    assertThat(revision(member)).as("after a restart").isEqualTo(revisionOf(before) + 2);
                }
            }
        }
    }

    /** Compaction removes most records from the restored file's pages and causes the pages to be merged. */
    private static void assertAcceptsPutAndCompaction(ProcessMember member) {
        put(member, "k0");
        long live = count(member);
        long revision = revision(member);
        withKv(member, kv -> {
            kv.compact(Requests.compact(revision, true));
            return revision;
        });
        assertThat(count(member)).isEqualTo(live);
    }

    /** Recovery from quorum loss: each new member restores the same file and starts without the cluster token. */
    @Test
    void threeMemberClusterRestoresFromOneSnapshot() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        List<String> before;
        try (ProcessMember member = member(Binaries.metastore(), "source").start()) {
            fill(member);
            before = contents(member);
            Run saved = run(
                    Binaries.etcdctl(),
                    "--endpoints=" + member.endpoint(),
                    "--user=root:secret",
                    "snapshot",
                    "save",
                    snapshot.toString());
            assertThat(saved.exitCode()).as(saved.err()).isZero();
        }
        Program program = Binaries.metastore().withEnvironment("METASTORE_HEAP", "160m");
        try (ProcessCluster cluster = new ProcessCluster(program, directory.resolve("cluster"), 3)) {
            String all = cluster.members().stream()
                    .map(member -> member.memberName() + "=" + member.peerUrl())
                    .collect(Collectors.joining(","));
            for (ProcessMember member : cluster.members()) {
                Run restored = run(
                        launcher(),
                        "snapshot",
                        "restore",
                        snapshot.toString(),
                        "--data-dir=" + member.dataDir(),
                        "--name=" + member.memberName(),
                        "--initial-cluster-token=restored-1",
                        "--bump-revision=0",
                        "--initial-cluster=" + all,
                        "--initial-advertise-peer-urls=" + member.peerUrl());
                assertThat(restored.exitCode()).as(restored.err()).isZero();
            }

            cluster.start();

            for (ProcessMember member : cluster.members()) {
                assertThat(contents(member)).as(member.memberName()).isEqualTo(before);
            }
            assertAcceptsPutAndCompaction(cluster.member(0));
        }
    }

    /** The bump must also survive the next snapshot, in which etcd stores it as a record without a key. */
    @Test
    void bumpCompactsAsEtcdutlDoesAndIsAMinimum() throws Exception {
        Path snapshot = directory.resolve("snapshot.db");
        long before;
        try (ProcessMember member = member(Binaries.metastore(), "source").start()) {
            put(member, "a");
            put(member, "b");
            before = revision(member);
            save(member, snapshot);
        }
        RangeRequest old =
                RangeRequest.newBuilder().setKey(text("a")).setRevision(before).build();
        for (String target : List.of("metastore", "etcd")) {
            Path next = directory.resolve(target + ".db");
            long bumped;
            try (ProcessMember member = member(program(target), "in-" + target)) {
                Run restored = restore(target, member, snapshot, "--bump-revision=1000", "--mark-compacted");
                assertThat(restored.exitCode()).as(restored.err()).isZero();

                member.start();

                bumped = revision(member);
                assertThat(Long.signum(bumped - (before + 1000))).as(target).isEqualTo(target.equals("etcd") ? 0 : 1);
                assertThat(count(member)).as(target).isEqualTo(2);
                assertThatThrownBy(() -> withKv(member, kv -> kv.range(old).getCount()))
                        .as(target)
                        .hasMessageContaining(EtcdError.COMPACTED.text());
                put(member, "c");
                save(member, next);
            }
            try (ProcessMember member = member(Binaries.metastore(), "behind-" + target)) {
                assertThat(restore("metastore", member, next, "--bump-revision=0")
                                .exitCode())
                        .isZero();

                member.start();

                assertThat(revision(member)).as("restored from %s", target).isEqualTo(bumped + 1);
                assertThat(count(member)).as("restored from %s", target).isEqualTo(3);
            }
        }
    }

    private void save(ProcessMember member, Path file) throws Exception {
        Run saved = run(Binaries.etcdctl(), "--endpoints=" + member.endpoint(), "snapshot", "save", file.toString());
        assertThat(saved.exitCode()).as(saved.err()).isZero();
    }

    @Test
    void aFileCopiedFromAnEtcdsDirectoryIsRestoredWithoutItsChecksum() throws Exception {
        Path copy = directory.resolve("copy.db");
        List<String> before;
        try (ProcessMember member = member(Binaries.etcd(), "source").start()) {
            fill(member);
            before = contents(member);
            member.stop();
            Files.copy(member.dataDir().resolve("member/snap/db"), copy);
        }
        try (ProcessMember member = member(Binaries.metastore(), "restored")) {
            assertThat(restore("metastore", member, copy).error())
                    .isEqualTo("Error: snapshot missing hash but --skip-hash-check=false");
            assertThat(restore("metastore", member, copy, "--skip-hash-check", "--bump-revision=0")
                            .exitCode())
                    .isZero();

            member.start();

            assertThat(contents(member)).isEqualTo(before);
        }
    }

    @Test
    void errorMessagesMatchEtcdutl() throws Exception {
        Path good = directory.resolve("good.db");
        try (ProcessMember member = member(Binaries.metastore(), "source").start()) {
            put(member, "a");
            run(Binaries.etcdctl(), "--endpoints=" + member.endpoint(), "snapshot", "save", good.toString());
        }
        byte[] bytes = Files.readAllBytes(good);
        bytes[bytes.length / 2] ^= 1;
        Path changed = Files.write(directory.resolve("changed.db"), bytes);
        Path noise = Files.write(directory.resolve("noise.db"), new byte[8192 + 32]);
        Path full = Files.createDirectories(directory.resolve("full"));
        Files.writeString(full.resolve("something"), "");
        Path free = directory.resolve("free");

        for (List<String> arguments : List.of(
                List.of("restore", changed.toString(), "--data-dir=" + free),
                List.of("restore", good.toString(), "--data-dir=" + full),
                List.of("restore", directory.resolve("absent").toString(), "--data-dir=" + free),
                List.of("restore", good.toString(), "--data-dir=" + free, "--initial-cluster=a=http://1.2.3.4:5"),
                List.of("status", noise.toString()))) {
            List<String> command = new ArrayList<>(List.of("snapshot"));
            command.addAll(arguments);
            String[] all = command.toArray(String[]::new);
            Run reference = run(Binaries.etcdutl(), all);
            run(Path.of("/bin/rm"), "-rf", free.toString()); // etcdutl leaves partial output
            Run ours = run(launcher(), all);
            assertThat(ours.error()).as("%s", arguments).isEqualTo(reference.error());
            assertThat(ours.exitCode()).as("%s", arguments).isEqualTo(reference.exitCode());
            assertThat(free).doesNotExist();
        }
    }

    // Store contents

    private static void fill(ProcessMember member) throws Exception {
        ManagedChannel channel = member.channel();
        try {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
            TestClient.of(channel).grant(LEASE, 5000);
            Random random = new Random(1);
            for (int i = 0; i < 150; i++) {
                // Together, the values span several bbolt leaf pages.
                byte[] value = new byte[random.nextInt(20) == 0 ? 200_000 : 50];
                random.nextBytes(value);
                ByteString key = text("k" + random.nextInt(50));
                if (random.nextInt(4) == 0) {
                    kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
                } else {
                    kv.put(PutRequest.newBuilder()
                            .setKey(key)
                            .setValue(ByteString.copyFrom(value))
                            .setLease(random.nextInt(3) == 0 ? LEASE : 0)
                            .build());
                }
            }
            kv.compact(Requests.compact(COMPACTED, true));
            AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
            for (String name : List.of("root", "reader")) {
                auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
                auth.userAdd(Requests.addUser(name, "secret"));
                auth.userGrantRole(Requests.grantRole(name, name));
            }
            auth.roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                    .setName("reader")
                    .setPerm(Permission.newBuilder()
                            .setKey(text("k"))
                            .setRangeEnd(text("l"))
                            .setPermType(Permission.Type.READ))
                    .build());
            auth.authEnable(AuthEnableRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    /** Returns all client-visible state except IDs and remaining TTLs. The first line is the revision. */
    private static List<String> contents(ProcessMember member) {
        ManagedChannel channel = member.channel();
        try {
            Channel asRoot = as("root", channel);
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(asRoot);
            RangeRequest all = Requests.range(ZERO, ZERO);
            long revision = kv.range(all).getHeader().getRevision();
            List<String> lines = new ArrayList<>(List.of(Long.toString(revision)));
            for (long at = COMPACTED; at <= revision; at++) {
                lines.add(at + ": "
                        + kv.range(all.toBuilder().setRevision(at).build())
                                .getKvsList()
                                .hashCode());
            }
            MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(asRoot);
            var hash = maintenance.hashKV(HashKVRequest.getDefaultInstance());
            lines.add("hash %d at %d compacted %d"
                    .formatted(hash.getHash(), hash.getHashRevision(), hash.getCompactRevision()));
            LeaseTimeToLiveResponse lease =
                    LeaseGrpc.newBlockingStub(asRoot).leaseTimeToLive(Requests.timeToLive(LEASE, true));
            lines.add("lease %d %s"
                    .formatted(
                            lease.getGrantedTTL(),
                            lease.getKeysList().stream()
                                    .map(ByteString::toStringUtf8)
                                    .sorted()
                                    .toList()));
            AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(asRoot);
            lines.add("users "
                    + auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList());
            lines.add("role "
                    + auth.roleGet(AuthRoleGetRequest.newBuilder()
                                    .setRole("reader")
                                    .build())
                            .getPermList());
            var status = auth.authStatus(AuthStatusRequest.getDefaultInstance());
            lines.add("auth %s %d".formatted(status.getEnabled(), status.getAuthRevision()));
            lines.add("reader "
                    + TestClient.of(as("reader", channel))
                            .get("k1")
                            .getKvsList()
                            .hashCode());
            return lines;
        } finally {
            channel.shutdownNow();
        }
    }

    private static Channel as(String user, ManagedChannel channel) {
        String token = AuthGrpc.newBlockingStub(channel)
                .authenticate(Requests.authenticate(user, "secret"))
                .getToken();
        Metadata headers = new Metadata();
        headers.put(TOKEN, token);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static long revisionOf(List<String> contents) {
        return Long.parseLong(contents.get(0));
    }

    private static void put(ProcessMember member, String key) {
        withKv(member, kv -> kv.put(Requests.put(key)).getHeader().getRevision());
    }

    private static long revision(ProcessMember member) {
        return withKv(member, kv -> kv.range(Requests.get("k")).getHeader().getRevision());
    }

    private static long count(ProcessMember member) {
        return withKv(
                member,
                kv -> kv.range(RangeRequest.newBuilder()
                                .setKey(ZERO)
                                .setRangeEnd(ZERO)
                                .setCountOnly(true)
                                .build())
                        .getCount());
    }

    private interface Call {
        long on(KVGrpc.KVBlockingStub kv);
    }

    /** Makes the call, as root if auth is enabled. */
    private static long withKv(ProcessMember member, Call call) {
        ManagedChannel channel = member.channel();
        try {
            boolean needsToken = AuthGrpc.newBlockingStub(channel)
                    .authStatus(AuthStatusRequest.getDefaultInstance())
                    .getEnabled();
            return call.on(KVGrpc.newBlockingStub(needsToken ? as("root", channel) : channel));
        } finally {
            channel.shutdownNow();
        }
    }

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }

    // Programs

    private ProcessMember member(Program program, String name) {
        return new ProcessMember(program, directory.resolve(name));
    }

    private static Program program(String name) {
        return name.equals("etcd") ? Binaries.etcd() : Binaries.metastore();
    }

    private static Path launcher() {
        return Path.of(Binaries.metastore().command().get(0));
    }

    private Run restore(String tool, ProcessMember target, Path snapshot, String... flags) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(
                "snapshot",
                "restore",
                snapshot.toString(),
                "--data-dir=" + target.dataDir(),
                "--name=m1",
                "--initial-cluster=m1=" + target.peerUrl(),
                "--initial-advertise-peer-urls=" + target.peerUrl()));
        arguments.addAll(List.of(flags));
        return run(tool.equals("etcd") ? Binaries.etcdutl() : launcher(), arguments.toArray(String[]::new));
    }

    private boolean hasStorageVersion(ProcessMember member) {
        try {
            return run(
                            Binaries.etcdctl(),
                            "--endpoints=" + member.endpoint(),
                            "--user=root:secret",
                            "endpoint",
                            "status",
                            "-w=json")
                    .out()
                    .contains("\"storageVersion\":\"3.7.0\"");
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private Run run(Path program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(arguments));
        Path out = Files.createTempFile(directory, "run", ".out");
        Path err = Files.createTempFile(directory, "run", ".err");
        Process process = new ProcessBuilder(command)
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .start();
        assertThat(process.waitFor(60, TimeUnit.SECONDS))
                .as("%s exits", command)
                .isTrue();
        return new Run(
                process.exitValue(),
                Files.readString(out, StandardCharsets.UTF_8),
                Files.readString(err, StandardCharsets.UTF_8));
    }
}
