package io.metastore.server.internal.features.backup.undo;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
@Tag("long")
class UndoTest {
    @TempDir
    Path directory;

    private MetaStoreServer server;
    private ManagedChannel channel;

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.close();
    }

    @Test
    void reversesOneRevisionAndLeavesLaterChangesAlone() throws Exception {
        start("data", true);
        var leases = LeaseGrpc.newBlockingStub(channel);
        for (long id : List.of(1L, 2L)) {
            leases.leaseGrant(Requests.grant(id, 600));
            write(put("d/lease" + id, "old", id));
        }
        for (String key : List.of("d/plain", "d/newer", "d/again", "d/late", "overwritten", "twice")) {
            write(put(key, "old", 0));
        }
        long revision =
                write(delete("d/"), put("overwritten", "bad", 1), put("twice", "bad", 0), put("created", "bad", 0));
        write(put("d/newer", "new", 0), put("twice", "new", 0), put("d/again", "new", 0));
        long compacted = write(delete("d/again"));
        KVGrpc.newBlockingStub(channel).compact(Requests.compact(compacted, false));
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(2).build());
        awaitBackup(compacted);
        stop();
        start("data", false); // the next two revisions are not backed up
        write(put("d/late", "new", 0));
        write(delete("d/late"));
        List<String> before = contents();

        assertThat(undo(0, revision).lines())
                .containsExactly(
                        "delete created",
                        "skip d/again (changed since)",
                        "skip d/late (changed since)",
                        "restore d/lease1",
                        "skip d/lease2 (lease is gone)",
                        "skip d/newer (changed since)",
                        "restore d/plain",
                        "revert overwritten",
                        "skip twice (changed since)",
                        "Revision 10: 4 to undo, 4 skipped (changed since), 1 skipped (lease is gone). Nothing was written; pass --apply to write.");
        assertThat(contents()).isEqualTo(before);

        assertThat(undo(0, revision, "--apply", "--prefix=d/"))
                .contains(": 2 undone")
                .doesNotContain("created");
        assertThat(undo(0, revision, "--apply")).contains(": 2 undone, 2 skipped (already undone)");
        assertThat(contents())
                .containsExactly(
                        "d/lease1=old@1", "d/newer=new@0", "d/plain=old@0", "overwritten=old@0", "twice=new@0");

        write(delete("d/plain"));
        assertThat(undo(0, revision, "--apply")).contains(": 0 undone", "skip d/plain (changed since)");
        assertThat(undo(1, 99)).contains("revision 98 to 99 is not restorable");
    }

    @Test
    void refusesAnotherCluster() throws Exception {
        start("data", true);
        awaitBackup(write(put("a", "1", 0)));
        stop();
        start("other", false);
        write(put("a", "2", 0));

        assertThat(undo(1, 2, "--apply")).contains("the backup is not of cluster");
        assertThat(contents()).containsExactly("a=2@0");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void refusesARecreatedClusterWithTheSameId(boolean compacted) throws Exception {
        start("data", true);
        write(put("a", "old", 0));
        awaitBackup(write(delete("a")));
        stop();
        FileTrees.delete(directory.resolve("data"));
        start("data", false);
        write(put("b", "new", 0));
        write(compacted ? put("b", "new", 0) : delete("b"));
        long last = write(put("b", "new", 0));
        if (compacted) {
            KVGrpc.newBlockingStub(channel).compact(Requests.compact(last, false));
        }

        assertThat(undo(1, 3, "--apply")).contains("another history");
        assertThat(contents()).containsExactly("b=new@0");
        assertThat(undo(0, 3, "--apply", "--skip-cluster-check")).contains("1 undone");
    }

    private void start(String name, boolean backup) throws Exception {
        server = MetaStoreServer.builder()
                .dataDir(directory.resolve(name))
                .option(Flag.INITIAL_CLUSTER_TOKEN, name)
                .option(Flag.LISTEN_CLIENT_URLS, "http://127.0.0.1:0")
                .option(Flag.MAX_TXN_OPS, "4")
                .option(Flag.BACKUP_DIR, backup ? directory.resolve("backup").toString() : "")
                .option(Flag.BACKUP_INTERVAL, "100ms")
                .build()
                .start();
        channel = server.channel();
    }

    private void awaitBackup(long revision) throws Exception {
        Eventually.answer(
                Duration.ofSeconds(60),
                () -> assertThat(run(0, List.of("verify"))).contains("revision is " + revision));
    }

    private String undo(int exitCode, long revision, String... options) {
        List<String> line = new ArrayList<>(List.of(
                "undo",
                "--revision=" + revision,
                "--endpoints=" + server.clientUrls().get(0)));
        line.addAll(List.of(options));
        return run(exitCode, line);
    }

    private String run(int exitCode, List<String> line) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, StandardCharsets.UTF_8);
        int actual = BackupCommand.run(
                Stream.concat(
                                line.stream(),
                                Stream.of(directory.resolve("backup").toString()))
                        .toList(),
                out,
                out);
        assertThat(actual).as(text.toString(StandardCharsets.UTF_8)).isEqualTo(exitCode);
        return text.toString(StandardCharsets.UTF_8);
    }

    private List<String> contents() {
        return TestClient.of(channel).range("a", "z").getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8() + "@" + kv.getLease())
                .toList();
    }

    private long write(RequestOp... operations) {
        return KVGrpc.newBlockingStub(channel)
                .txn(TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build())
                .getHeader()
                .getRevision();
    }

    private static RequestOp put(String key, String value, long lease) {
        return Requests.op(Requests.put(key, value, lease));
    }

    private static RequestOp delete(String prefix) {
        return Requests.op(Requests.delete(prefix, prefix + "~"));
    }
}
