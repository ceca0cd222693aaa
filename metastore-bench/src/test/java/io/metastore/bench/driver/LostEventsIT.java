package io.metastore.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.CommandRun;
import io.metastore.bench.FakeEtcd;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.WatchLoad;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each case waits for the stall timeout of {@link Watchers}. */
@Timeout(120)
class LostEventsIT {
    @Test
    void lostEventsFailTheWorkload() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.LOST_EVENTS)) {
            CommandRun run = CommandRun.of(
                    List.of("workload", "W4", "--watchers=4", "--ops=20", "--endpoint=" + etcd.endpoint()));

            assertThat(run.exitCode()).isOne();
            assertThat(run.out()).contains("FAILED: 10 events were lost");
        }
    }

    @Test
    void lostEventsFailTheWatchLoad() throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.LOST_EVENTS);
                LoadTarget target = LoadTarget.of(new ClientEventLoop(), Endpoint.parse(etcd.endpoint()), 1, 0)) {
            LoadResult result = new WatchLoad(2, 1, 2, Long.BYTES)
                    .run(
                            new Loads(target, new KeySpace("k/", 1), 1),
                            new Window(2, Duration.ZERO, Duration.ofMillis(100)));

            assertThat(result.errorTexts().toString()).contains("events were lost");
        }
    }
}
