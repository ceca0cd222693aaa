package io.metastore.bench.driver;

import io.metastore.bench.measure.Numbers;
import java.time.Duration;
import java.util.function.Function;

/**
 * A timed closed-loop measurement.
 *
 * @param lead the duration of the unmeasured load before it
 */
public record Window(int inFlight, Duration lead, Duration length) {
    public Window {
        Numbers.requireRange("calls in flight", inFlight, 1, 1_000_000);
    }

    /** Runs the unmeasured lead-in load and then the measurement. An error during the lead-in fails the measurement. */
    public LoadResult measure(Function<Plan, LoadResult> run) {
        if (lead.isZero()) {
            return run.apply(plan(length));
        }
        LoadResult first = run.apply(plan(lead));
        return first.errors() > 0 ? first : run.apply(plan(length));
    }

    /** Each worker runs at least one operation, however short the time is. */
    private Plan plan(Duration time) {
        return new Plan(inFlight, 0, time.plusNanos(1), 0);
    }
}
