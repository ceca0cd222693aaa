package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Members;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Counts, in etcd's own metrics, the calls of a standby that would block etcd's writes. */
@Timeout(300)
class SourceLoadIT {
    /** The most revisions that a standby replays instead of loading a snapshot. */
    private static final long MAX_BACKLOG = 5_000;

    private static final String EVENTS = "etcd_debugging_mvcc_events_total";
    private static final String SNAPSHOTS = "grpc_server_started_total{grpc_method=\"Snapshot\"";
    private static final String HASHES = "grpc_server_started_total{grpc_method=\"HashKV\"";

    @TempDir
    Path directory;

    private final Closer closer = Closer.create();
    private ProcessMember etcd;
    private LocalCluster standby;
    private Client theirs;
    private Client ours;

    @BeforeEach
    void startSource() throws IOException {
        ProcessCluster source = new ProcessCluster(
                Binaries.etcd().withFlags("--unsafe-no-fsync", "--heartbeat-interval=20", "--election-timeout=200"),
                directory.resolve("source"),
                1);
        closer.register(source::close);
        etcd = source.start().member(0);
        standby = LocalCluster.stopped(directory.resolve("standby"), 1).following(Members.ofProcesses(source));
        closer.register(standby::close);
        standby.flags.put(Flag.MEMORY_BUDGET, Integer.toString(64 << 20));
        theirs = new Client(List.of(etcd.clientUrl()));
        closer.register(theirs::close);
        ours = new Client(standby.urls());
        closer.register(ours::close);
    }

    @AfterEach
    void stop() throws IOException {
        closer.close();
    }

    @Test
    void replaysAShortBacklogAndTakesALongOneFromASnapshot() throws Exception {
        follow();
        standby.close();
        theirs.put("a", "1");
        follow();
        assertThat(metric(SNAPSHOTS)).isEqualTo(1);
        double events = metric(EVENTS);

        standby.close();
        LongStream.rangeClosed(0, MAX_BACKLOG).parallel().forEach(i -> theirs.put("k" + i % 10, "v"));
        follow();

        assertThat(metric(EVENTS)).isEqualTo(events);
        assertThat(ours.status().getPreviousStatesList())
                .as("nothing was replaced")
                .isEmpty();
        assertThat(ours.digest(directory)).isEqualTo(theirs.digest(directory));
    }

    @Test
    void readsTheWatchWhilePausedAndTakesAnOversizedDeleteFromASnapshot() throws Exception {
        follow();
        ours.alarm(AlarmRequest.AlarmAction.ACTIVATE, AlarmType.NOSPACE, 1);
        for (int i = 0; i < 100; i++) {
            theirs.put(i + "k".repeat(50_000), "");
        }
        Eventually.await(
                Client.BOUND,
                () -> "events on disk",
                () -> Stream.of(standby.dataDir(0)
                                .resolve("member/standby")
                                .toFile()
                                .listFiles())
                        .anyMatch(file -> file.length() > 3_000_000));
        ours.disarm();
        follow();
        assertThat(metric(SNAPSHOTS)).isEqualTo(1);

        theirs.call(KVGrpc.getDeleteRangeMethod(), Requests.delete(Source.LOWEST_KEY, Source.LOWEST_KEY));
        follow();
        standby.close();
        follow();
        assertThat(metric(SNAPSHOTS)).as("no fragments, and no second attempt").isEqualTo(2);
        assertThat(ours.keys(true)).isEmpty();
    }

    @Test
    void comparesALargeStoreWithoutHashKvAcrossCompactions() throws Exception {
        for (int i = 0; i < 100; i++) {
            theirs.put("k" + i, "v".repeat(100_000));
        }
        theirs.put("k77x", "planted-0");
        follow();
        long revision = theirs.put("a", "1");
        ours.await(status -> {
            theirs.compact(theirs.put("a", "1"));
            assertThat(status.getMismatchRevision()).isZero();
            return status.getVerifiedRevision() > revision;
        });
        follow();

        standby.close();
        etcd.stop();
        Path database = etcd.dataDir().resolve("member/snap/db");
        Files.writeString(
                database,
                Files.readString(database, StandardCharsets.ISO_8859_1).replace("planted-0", "planted-1"),
                StandardCharsets.ISO_8859_1);
        etcd.start();
        standby.start();

        ours.await(status -> status.getMismatchRevision() > 0);
        assertThat(ours.command("promote", "--fence").text()).contains("differs from its source");
        assertThat(metric(HASHES)).isZero();
    }

    private void follow() {
        standby.start();
        ours.awaitVerified(theirs.revision());
    }

    private double metric(String prefix) throws Exception {
        String line = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create(etcd.clientUrl() + "/metrics"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body()
                .lines()
                .filter(found -> found.startsWith(prefix))
                .findFirst()
                .orElseThrow();
        return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }
}
