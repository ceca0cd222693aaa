package io.metastore.bench.scenario;

/** The default durations of a scenario, in seconds. Command-line options override them. */
public enum Timing {
    /** Long windows after a fixed warm-up, repeated if other processes disturb them. */
    LONG(4, 1, 24),
    SMALL_REQUESTS(1, 0.1, 15),
    APPLICATION(0.6, 0.05, 4),
    /** One operation can outlast the measurement window, so an unmeasured lead-in would double the time. */
    BULK(0.6, 0, 3),
    SWEEP(0.2, 0.02, 3);

    public final double window;
    public final double lead;
    public final double warmup;

    Timing(double window, double lead, double warmup) {
        this.window = window;
        this.lead = lead;
        this.warmup = warmup;
    }

    /**
     * A brief scenario stops warming up once the JIT compilers are idle, and by default does not repeat a measurement
     * that other processes disturbed.
     */
    public boolean isBrief() {
        return this != LONG;
    }
}
