package io.metastore.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.CommandRun;
import io.metastore.bench.FakeEtcd;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each case waits for the stall timeout of {@link Watchers}. */
@Timeout(120)
class LostEventsIT {
    @ParameterizedTest
    @CsvSource({
        "load watch --watchers=2 --in-flight=2 --warmup-seconds=0 --seconds=0.1, events were lost",
        "workload W4 --watchers=4 --ops=20, FAILED: 10 events were lost"
    })
    void lostEventsFailTheCommand(String command, String message) throws Exception {
        try (FakeEtcd etcd = new FakeEtcd(FakeEtcd.Fault.LOST_EVENTS)) {
            CommandRun run = CommandRun.of(List.of((command + " --endpoint=" + etcd.endpoint()).split(" ")));
            assertThat(run.exitCode()).isOne();
            assertThat(run.out()).contains(message);
        }
    }
}
