package io.metastore.bench.workload;

import io.metastore.bench.client.Client;

/**
 * A workload with all its parameters.
 *
 * @param name the scenario under which its figures are recorded
 */
public record Plan(String name, Workload workload, Client.Kind client, Pace pace, Data data) {
    /**
     * A worker stops at the first limit that it reaches. 0 stands for no limit.
     *
     * @param operations for each worker
     * @param rate operations per second of all workers together
     */
    public record Pace(int workers, long operations, double seconds, double rate) {
        public Pace forSeconds(double duration) {
            return new Pace(workers, 0, duration, rate);
        }

        Pace atMost(double duration) {
            return new Pace(workers, operations, duration, rate);
        }

        public Pace atRate(double perSecond) {
            return new Pace(workers, operations, seconds, perSecond);
        }
    }

    /**
     * The keys and values.
     *
     * @param parent each run writes below a new prefix in it
     * @param valueBytes the least size of a value; the default values have about 10 bytes
     * @param sharedPrefix whether each watcher of W4 receives every event
     */
    public record Data(String parent, int valueBytes, int watchers, boolean sharedPrefix) {
        static final Data DEFAULT = new Data("/metastore-bench/", 0, 100, false);
    }

    public Plan named(String scenario) {
        return new Plan(scenario, workload, client, pace, data);
    }

    public Plan through(Client.Kind library) {
        return new Plan(name, workload, library, pace, data);
    }

    /** Every watcher of W4 then receives every event. */
    public Plan fannedOutTo(int watchers) {
        return new Plan(name, workload, client, pace, new Data(data.parent, data.valueBytes, watchers, true));
    }

    public Plan with(Pace other) {
        return new Plan(name, workload, client, other, data);
    }
}
