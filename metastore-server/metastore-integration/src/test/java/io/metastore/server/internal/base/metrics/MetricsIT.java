package io.metastore.server.internal.base.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.internal.base.metrics.Scrape.Family;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares the metrics of a real etcd and the packaged server after the same calls. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class MetricsIT {
    /** Metrics that depend on time, the process, its IDs or the size of a snapshot. */
    private static final Pattern OWN = Pattern.compile(
            ".*_sum|.*_bucket|etcd_server_slow_.*|.*_heartbeat_.*"
                    + "|process_.*|os_fd_used|etcd_server_id|etcd_network_known_peers|etcd_network_client_grpc_sent_bytes_total");

    @TempDir
    Path directory;

    @Test
    void familiesTypesLabelsAndBucketsAreThoseOfARealEtcd() throws Exception {
        Map<String, Family> expected =
                new TreeMap<>(scrape(Binaries.etcd(), "etcd").families());
        Map<String, Family> here =
                new TreeMap<>(scrape(Binaries.metastore(), "metastore").families());

        Map<String, Family> listed = new TreeMap<>(EtcdMetrics.families());
        listed.keySet().retainAll(expected.keySet());
        assertThat(listed).as("the recorded list of etcd's metrics").containsExactlyInAnyOrderEntriesOf(expected);
        for (String name : new TreeSet<>(expected.keySet())) {
            if (EtcdMetrics.isAbsent(name)) {
                expected.remove(name);
            }
        }
        here.keySet().removeIf(name -> name.startsWith("metastore_"));
        assertThat(here).containsExactlyInAnyOrderEntriesOf(expected);
    }

    /** Metrics that docs/reference/compatibility.md lists as the same must also have equal values. */
    @Test
    void metricsDocumentedAsTheSameHaveEqualValues() throws Exception {
        Map<String, Double> expected = same(scrape(Binaries.etcd(), "etcd"));

        assertThat(expected).hasSizeGreaterThan(80);
        assertThat(same(scrape(Binaries.metastore(), "metastore"))).containsExactlyInAnyOrderEntriesOf(expected);
    }

    private static Map<String, Double> same(Scrape scrape) throws Exception {
        Set<String> names = EtcdMetrics.same();
        Map<String, Double> same = new TreeMap<>();
        scrape.samples().forEach((series, value) -> {
            String name = series.replaceAll("\\{.*", "");
            String family = name.replaceAll("_count$", "");
            // The servers differ in which methods they export before the first call.
            boolean isNotCalled = name.startsWith("grpc_") && value == 0;
            if (!OWN.matcher(name).matches() && !isNotCalled && names.contains(family)) {
                same.put(series, value);
            }
        });
        return same;
    }

    private Scrape scrape(Program program, String name) throws Exception {
        Program extensive = program.withFlags("--unsafe-no-fsync", "--metrics=extensive");
        try (ProcessMember member = new ProcessMember(extensive, directory.resolve(name)).start()) {
            ManagedChannel channel = member.channel();
            try {
                AllKindsOfCalls.make(channel, member.endpoint());
                watchAPut(channel);
                return Scrape.of(member.endpoint());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** The watch stays open until the channel closes. */
    private static void watchAPut(Channel channel) throws InterruptedException {
        BlockingQueue<WatchResponse> seen = new LinkedBlockingQueue<>();
        StreamObserver<WatchRequest> watch = WatchGrpc.newStub(channel).watch(new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse response) {
                seen.add(response);
            }

            @Override
            public void onError(Throwable ended) {}

            @Override
            public void onCompleted() {}
        });
        ByteString key = ByteString.copyFromUtf8("watched");
        watch.onNext(Requests.watch(WatchCreateRequest.newBuilder().setKey(key)));
        assertThat(seen.poll(20, TimeUnit.SECONDS).getCreated()).isTrue();
        var unused = KVGrpc.newBlockingStub(channel)
                .put(PutRequest.newBuilder().setKey(key).build());
        assertThat(seen.poll(20, TimeUnit.SECONDS).getEventsCount()).isEqualTo(1);
    }
}
