package io.metastore.server.bootstrap;

import io.metastore.server.diagnostics.slowlog.RoughClock;
import io.metastore.server.diagnostics.slowlog.SlowApplies;
import io.metastore.server.metrics.Metrics;
import io.metastore.server.metrics.RequestMetrics;
import io.metastore.server.metrics.binder.MemberMetrics;
import java.time.Duration;

/** A member's metrics registry and the timers that measure its requests. */
record Instrumentation(Metrics metrics, RequestMetrics requests, RoughClock clock, SlowApplies slowApplies) {

    static Instrumentation start(Duration slowApplyThreshold, MemberThreads threads) {
        Metrics metrics = new Metrics();
        RoughClock clock = new RoughClock();
        threads.repeat(RoughClock.TICK, clock::tick);
        SlowApplies slowApplies = new SlowApplies(slowApplyThreshold, clock);
        MemberMetrics.slowApplies(metrics, slowApplies::count);
        return new Instrumentation(metrics, new RequestMetrics(metrics), clock, slowApplies);
    }
}
