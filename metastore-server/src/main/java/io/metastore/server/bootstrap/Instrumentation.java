package io.metastore.server.bootstrap;

import io.metastore.server.metrics.Metrics;
import io.metastore.server.metrics.RequestMetrics;
import io.metastore.server.metrics.binder.MemberMetrics;
import io.metastore.server.metrics.slowlog.SlowApplies;
import io.metastore.server.metrics.slowlog.WorkClocks;
import java.time.Duration;

/** A member's metrics registry and the timers that measure its requests. */
record Instrumentation(Metrics metrics, RequestMetrics requests, SlowApplies slowApplies) {

    static Instrumentation start(Duration slowApplyThreshold, MemberThreads threads) {
        Metrics metrics = new Metrics();
        SlowApplies slowApplies = new SlowApplies(slowApplyThreshold);
        MemberMetrics.slowApplies(metrics, slowApplies::count);
        threads.repeat(WorkClocks.INTERVAL, slowApplies.clocks()::sampleCollections);
        return new Instrumentation(metrics, new RequestMetrics(metrics), slowApplies);
    }
}
