package io.metastore.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.internal.services.grpc.watch.WatchCall;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The differences from etcd that docs/reference/compatibility.md and the tests' README list, and that need the packaged server. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class KnownProcessDifferencesIT {
    private static final Duration BOUND = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    void sigquitPrintsThreadsAndSighupShutsDown() {
        try (ProcessMember member = member(Binaries.metastore()).start()) {
            member.dumpThreads();
            Eventually.await(BOUND, member::logTail, () -> member.log().contains("Full thread dump"));
            assertThat(AuthFixture.put(member.channel(), "k")).isEqualTo(2);

            member.signal("HUP");

            assertThat(member.exitsWithin(BOUND)).isTrue();
            assertThat(member.exitCode()).isEqualTo(129);
        }
    }

    @Test
    void settingsOfOlderEtcdReleasesAreAcceptedWithAWarning() throws Exception {
        Program old = Binaries.metastore()
                .withFlags(
                        "--experimental-initial-corrupt-check=true", "--enable-v2=false", "--proxy-dial-timeout=1000")
                .withEnvironment("ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL", "200ms");
        try (ProcessMember member = member(old).start()) {
            assertThat(member.log()).contains("experimental-initial-corrupt-check", "enable-v2", "proxy-dial-timeout");
            WatchCall watch = WatchCall.open(member.channel());
            watch.create(
                    WatchCreateRequest.newBuilder().setKey(copyFromUtf8("k")).setProgressNotify(true));
            assertThat(watch.next().getCreated()).isTrue();
            assertThat(watch.next().getHeader().getRevision())
                    .as("progress, long before the default")
                    .isOne();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            client-cert-auth: true                              | client-cert-auth
            client-transport-security: {client-cert-aut: true}  | client-cert-aut
            log-level: loud                                     | loud
            """)
    void mistakeInTheConfigurationFileStopsTheStart(String line, String named) throws Exception {
        Path file = Files.writeString(directory.resolve("etcd.yaml"), """
                data-dir: %s
                listen-client-urls: http://127.0.0.1:0
                advertise-client-urls: http://127.0.0.1:0
                listen-peer-urls: http://127.0.0.1:0
                %s
                """.formatted(directory.resolve("data"), line));
        try (ProcessMember member = member(Binaries.metastore().withFlags("--config-file=" + file))) {
            assertThat(member.startRefused()).contains(named);
            assertThat(member.exitCode()).isOne();
        }
    }

    @Test
    void watchOfAnOversizedRevisionEndsAsCompacted() throws Exception {
        try (ProcessMember member =
                member(Binaries.metastore().withFlags("--memory-budget=256MiB")).start()) {
            var kv = KVGrpc.newBlockingStub(member.channel());
            for (int i = 0; i < 24; i++) {
                kv.put(Requests.put("k" + i, new byte[1 << 20]));
            }
            WatchCall watch = WatchCall.open(member.channel());
            watch.create(WatchCreateRequest.newBuilder()
                    .setKey(copyFromUtf8("k"))
                    .setRangeEnd(copyFromUtf8("l"))
                    .setPrevKv(true));
            assertThat(watch.next().getCreated()).isTrue();

            long revision =
                    kv.deleteRange(Requests.delete("k", "l")).getHeader().getRevision();

            WatchResponse canceled = watch.next();
            assertThat(canceled.getCompactRevision()).isEqualTo(revision + 1);
            assertThat(canceled.getCancelReason()).contains("exceed the response limit");
        }
    }

    private ProcessMember member(Program program) {
        return new ProcessMember(program.withFlags("--unsafe-no-fsync"), directory.resolve("data"));
    }
}
