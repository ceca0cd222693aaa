package io.metastore.server.internal.member.startup;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.files.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restart with other flags serves the same data, or is refused and loses nothing. */
@Timeout(300)
@Tag("long")
class ChangedSettingsTest {
    @TempDir
    Path directory;

    private List<Object> expected;

    /** Two values of each flag that affects stored files or limits stored requests. The limits are below the data. */
    private Map<Flag, List<String>> settings() {
        return Map.ofEntries(
                entry(Flag.NAME, List.of("a", "b")),
                entry(Flag.INITIAL_CLUSTER, List.of("a=http://127.0.0.1:0", "b=http://127.0.0.1:0")),
                entry(Flag.INITIAL_CLUSTER_TOKEN, List.of("a", "b")),
                entry(Flag.INITIAL_CLUSTER_STATE, List.of("existing", "new")),
                entry(Flag.FORCE_NEW_CLUSTER, List.of("true", "false")),
                entry(Flag.SNAPSHOT_COUNT, List.of("1000", "1")),
                entry(Flag.UNSAFE_NO_FSYNC, List.of("true", "false")),
                entry(Flag.QUOTA_BACKEND_BYTES, List.of("100000", "-1")),
                entry(Flag.MAX_REQUEST_BYTES, List.of("1000", "4000000")),
                entry(Flag.MAX_TXN_OPS, List.of("1", "1000")),
                entry(Flag.MAX_LEASES, List.of("1", "0")),
                entry(Flag.MEMORY_BUDGET, List.of("67108864", "268435456")),
                entry(Flag.STORAGE_CACHE_BYTES, List.of("16777216", "67108864")),
                entry(Flag.STORAGE_WRITE_BUFFER_BYTES, List.of("1048576", "50331648")),
                entry(Flag.STORAGE_BACKGROUND_JOBS, List.of("3", "6")),
                entry(Flag.STORAGE_COMPACTION_MEGABYTES, List.of("1", "100")),
                entry(Flag.BCRYPT_COST, List.of("5", "6")),
                entry(Flag.AUTO_COMPACTION_MODE, List.of("revision", "periodic")),
                entry(Flag.AUTO_COMPACTION_RETENTION, List.of("1000", "2000")),
                entry(Flag.FEATURE_GATES, List.of("LeaseCheckpoint=true", "InitialCorruptCheck=true")),
                entry(Flag.AUDIT_LOG, List.of(path("audit-a"), path("audit-b"))),
                entry(Flag.BACKUP_DIR, List.of(path("backup-a"), path("backup-b"))));
    }

    /** Changes all flags together; {@code -Dsettings.each=true} also changes them one at a time. */
    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void dataSurvivesAddedChangedAndRemovedFlags(String engine) throws Exception {
        addChangeAndRemove(engine, settings().keySet());
        if (Boolean.getBoolean("settings.each")) {
            for (Flag flag : settings().keySet()) {
                FileTrees.delete(directory.resolve("data"));
                addChangeAndRemove(engine, Set.of(flag));
            }
        }
    }

    private void addChangeAndRemove(String engine, Set<Flag> changed) throws Exception {
        create(engine(engine));
        for (int value = 0; value < 2; value++) {
            Map<Flag, String> flags = new EnumMap<>(engine(engine));
            for (Flag flag : changed) {
                flags.put(flag, settings().get(flag).get(value));
            }
            restart(flags, root -> {});
        }
        restart(engine(engine), ChangedSettingsTest::write);
    }

    @ParameterizedTest
    @CsvSource({"memory, rocksdb", "rocksdb, memory"})
    void dataSurvivesEngineChanges(String first, String second) throws Exception {
        create(engine(first));
        for (String engine : List.of(second, second, first)) {
            restart(engine(engine), ChangedSettingsTest::write);
            assertThat(Files.exists(directory.resolve("data/member/state"))).isEqualTo(engine.equals("rocksdb"));
        }
    }

    @ParameterizedTest
    @CsvSource({"rocksdb, memory, raft", "rocksdb, memory, raft/log", "memory, rocksdb, raft/log"})
    void engineChangeDoesNotHideMissingRaftFiles(String first, String second, String missing) throws Exception {
        create(engine(first));
        Path files = directory.resolve("data/member").resolve(missing);
        Path saved = Files.move(files, directory.resolve("saved"));

        assertRefused(engine(second), "log");

        FileTrees.delete(files);
        Files.move(saved, files);
        restart(engine(first), root -> {});
    }

    @Test
    void stateThatAnEarlierReleaseEmptiedIsRefusedAndCanBeRebuilt() throws Exception {
        create(engine("memory"));
        Path state = Files.createDirectory(directory.resolve("data/member/state"));
        Files.createFile(state.resolve("memory.dump"));

        assertRefused(engine("rocksdb"), "an earlier release emptied");
        assertRefused(engine("memory"), "an earlier release emptied");

        Files.move(state, directory.resolve("emptied"));
        restart(engine("rocksdb"), root -> {});
    }

    @Test
    void memoryEngineRefusesAStateFarAboveItsBudget() throws Exception {
        create(engine("rocksdb"));
        restart(engine("rocksdb"), root -> IntStream.range(0, 70).forEach(i -> write(root)));

        assertRefused(Map.of(Flag.STORAGE_ENGINE, "memory", Flag.MEMORY_BUDGET, "33554432"), "raise --memory-budget");
        restart(engine("rocksdb"), root -> {});
    }

    @Test
    void walDirMustNameTheLogAtEveryStart() throws Exception {
        create(Map.of(Flag.WAL_DIR, path("wal"), Flag.STORAGE_ENGINE, "memory"));
        Map<Flag, String> other = Map.of(Flag.WAL_DIR, path("other"), Flag.STORAGE_ENGINE, "memory");
        assertRefused(engine("memory"), "needs --wal-dir");
        assertRefused(other, "the raft log is not there");

        Files.move(Path.of(path("wal")), Path.of(path("other")));

        restart(other, ChangedSettingsTest::write);
    }

    @Test
    void walDirCannotBeAddedWithoutMovingTheLog() throws Exception {
        create(Map.of());
        assertRefused(Map.of(Flag.WAL_DIR, path("wal")), "the raft log is in the data directory");
        restart(Map.of(), ChangedSettingsTest::write);
    }

    private void assertRefused(Map<Flag, String> flags, String message) {
        assertThatThrownBy(() -> run(flags, channel -> {}))
                .isInstanceOf(StartException.class)
                .hasMessageContaining(message);
    }

    /** Creates a data directory with auth enabled, a Raft snapshot, and log entries after the snapshot. */
    private void create(Map<Flag, String> flags) throws Exception {
        run(flags, channel -> {
            var auth = AuthGrpc.newBlockingStub(channel);
            auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName("root")
                    .setPassword("secret")
                    .build());
            auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                    .setUser("root")
                    .setRole("root")
                    .build());
            auth.authEnable(AuthEnableRequest.getDefaultInstance());
            Channel root = login(channel);
            write(root);
            MaintenanceGrpc.newBlockingStub(root).defragment(DefragmentRequest.getDefaultInstance());
            write(root);
            expected = state(root);
        });
        assertThat(directory.resolve("data/member/raft/snapshot")).isNotEmptyDirectory();
    }

    private void restart(Map<Flag, String> flags, Consumer<Channel> then) throws Exception {
        run(flags, channel -> {
            Channel root = login(channel);
            List<Object> found = new ArrayList<>(state(root));
            if ("true".equals(flags.get(Flag.FORCE_NEW_CLUSTER))) {
                ResponseHeader header = (ResponseHeader) found.get(0);
                long before = ((ResponseHeader) expected.get(0)).getRevision();
                assertThat(header.getRevision()).as("a force skips revisions").isGreaterThan(before);
                found.set(0, header.toBuilder().setRevision(before).build());
            }
            assertThat(found).as("after a restart with %s", flags).isEqualTo(expected);
            then.accept(root);
            expected = state(root);
        });
    }

    private void run(Map<Flag, String> flags, Consumer<Channel> action) throws Exception {
        var builder =
                MetaStoreServer.builder().dataDir(directory.resolve("data")).option(Flag.BCRYPT_COST, "4");
        flags.forEach(builder::option);
        try (MetaStoreServer server = builder.build().start()) {
            ManagedChannel channel = server.channel();
            try {
                action.accept(channel);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** Returns an authenticated channel. Fails if auth is disabled. */
    private static Channel login(Channel channel) {
        String token = AuthGrpc.newBlockingStub(channel)
                .authenticate(AuthenticateRequest.newBuilder()
                        .setName("root")
                        .setPassword("secret")
                        .build())
                .getToken();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static void write(Channel root) {
        long lease = LeaseGrpc.newBlockingStub(root)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3600).build())
                .getID();
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int length : new int[] {1, 200_000}) {
            txn.addSuccessBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(copyFromUtf8("k" + length))
                            .setValue(copyFromUtf8("v".repeat(length)))
                            .setLease(lease));
        }
        KVGrpc.newBlockingStub(root).txn(txn.build());
    }

    private static List<Object> state(Channel root) {
        var hash = MaintenanceGrpc.newBlockingStub(root).hashKV(HashKVRequest.getDefaultInstance());
        var leases = LeaseGrpc.newBlockingStub(root).leaseLeases(LeaseLeasesRequest.getDefaultInstance());
        return List.of(
                hash.getHeader().toBuilder().clearRaftTerm().build(),
                hash.getHash(),
                hash.getCompactRevision(),
                Set.copyOf(leases.getLeasesList()));
    }

    private static Map<Flag, String> engine(String name) {
        return Map.of(Flag.STORAGE_ENGINE, name);
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }
}
