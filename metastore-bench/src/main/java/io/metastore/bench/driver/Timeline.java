package io.metastore.bench.driver;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.Latency;
import io.metastore.bench.measure.Numbers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records throughput, latency and server CPU in short intervals. Confined to the thread that controls the run. */
final class Timeline {
    private static final Duration MIN_INTERVAL = Duration.ofMillis(200);
    /** The interval for a run of unknown duration. */
    private static final Duration DEFAULT_INTERVAL = Duration.ofMillis(500);

    private static final int INTERVALS = 60;
    private static final int MAX_INTERVALS = 1_000;

    private final LoadTarget target;
    private final EtcdClient client;
    private final Recorder recorder;
    private final long stepNanos;
    private final CpuSample start;
    private final List<Map<String, Object>> intervals = new ArrayList<>();
    private CpuSample last;

    Timeline(LoadTarget target, EtcdClient client, Recorder recorder, Plan plan, CpuSample start) {
        Duration share = plan.time().dividedBy(INTERVALS);
        Duration step = plan.endsByTime() ? share : DEFAULT_INTERVAL;
        this.stepNanos = Math.max(MIN_INTERVAL.toNanos(), step.toNanos());
        this.target = target;
        this.client = client;
        this.recorder = recorder;
        this.start = start;
        this.last = start;
    }

    /** Closes the current interval if it is due. */
    void update() {
        if (System.nanoTime() - last.atNanos() >= stepNanos && intervals.size() < MAX_INTERVALS) {
            CpuSample now = target.sample();
            Latency latency = client.call(recorder::cutInterval);
            CpuSample.Use use = last.until(now);
            Map<String, Object> interval = new LinkedHashMap<>();
            interval.put("at_s", Numbers.rounded((now.atNanos() - start.atNanos()) / 1e9));
            interval.put("per_second", Numbers.rounded(latency.count() * 1e9 / use.nanos()));
            interval.put("p50_us", Numbers.rounded(latency.p50Micros()));
            interval.put("p99_us", Numbers.rounded(latency.p99Micros()));
            interval.put("server_cores", Numbers.rounded(use.serverSeconds() * 1e9 / use.nanos()));
            intervals.add(interval);
            last = now;
        }
    }

    List<Map<String, Object>> intervals() {
        return intervals;
    }
}
