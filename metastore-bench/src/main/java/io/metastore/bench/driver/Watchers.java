package io.metastore.bench.driver;

import io.metastore.bench.client.Caller;
import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.KeyValueView;
import io.metastore.bench.client.WatchListener;
import io.metastore.bench.client.WatchSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/** Open watchers. Verifies that each sees puts in revision order, and waits for outstanding events. */
public final class Watchers implements AutoCloseable {
    /** Receives the events that arrive in order. */
    @FunctionalInterface
    public interface EventCheck {
        /** Returns false if the event is not one that was expected. */
        boolean accept(KeyValueView kv, long nowNanos);
    }

    /** Event counters. Written in the client's serial context; read them after {@link Watchers#close}. */
    public static final class Counts {
        public long events;
        public long repeated;
        public long outOfOrder;
        public long unexpected;
    }

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

    private final EtcdClient client;
    private final EventCheck check;
    private final long[] lastRevision;
    private final Errors errors = new Errors();
    private final Counts counts = new Counts();
    private final Runnable cancel;
    private long created;
    private long lost;

    /** Returns once the server has confirmed every watcher. */
    public Watchers(EtcdClient client, List<WatchSpec> specs, int streams, EventCheck check) {
        this.client = client;
        this.check = check;
        this.lastRevision = new long[specs.size()];
        this.cancel = client.watch(specs, streams, new Listener());
        long missing = awaitZero(() -> specs.size() - created, Duration.ofMinutes(1));
        if (missing > 0) {
            close();
            throw new IllegalStateException(
                    missing + " of " + specs.size() + " watchers were not created: " + errors.byText());
        }
    }

    /** Waits until no event is outstanding. If delivery stalls, the rest count as lost. */
    public void awaitEvents(LongSupplier outstanding) {
        lost = awaitZero(outstanding, STALL_TIMEOUT);
    }

    private long awaitZero(LongSupplier remaining, Duration stallTimeout) {
        long start = System.nanoTime();
        long changed = start;
        long previous = -1;
        while (true) {
            long left = client.call(remaining::getAsLong);
            long now = System.nanoTime();
            if (left != previous) {
                previous = left;
                changed = now;
            }
            if (left <= 0
                    || now - changed > stallTimeout.toNanos()
                    || now - start > TIMEOUT.toNanos()
                    || client.call(errors::total) > 0) {
                return left;
            }
            Pause.millis(1);
        }
    }

    public Counts counts() {
        return counts;
    }

    /** Returns everything that went wrong. Call it after {@link #close}. */
    public List<String> failures() {
        List<String> failures = new ArrayList<>(errors.byText().keySet());
        if (lost > 0) {
            failures.add(lost + " events were lost");
        }
        long wrong = counts.repeated + counts.outOfOrder + counts.unexpected;
        if (wrong > 0) {
            failures.add(wrong + " events were repeated, out of order or unexpected");
        }
        return failures;
    }

    @Override
    public void close() {
        cancel.run();
    }

    private final class Listener implements WatchListener {
        @Override
        public void onCreated() {
            created++;
        }

        @Override
        public void onEvent(int watcher, boolean put, KeyValueView kv, long nowNanos) {
            if (!put || watcher == UNKNOWN_WATCHER) {
                counts.unexpected++;
            } else if (kv.modRevision() == lastRevision[watcher]) {
                counts.repeated++;
            } else if (kv.modRevision() < lastRevision[watcher]) {
                counts.outOfOrder++;
            } else {
                lastRevision[watcher] = kv.modRevision();
                counts.events++;
                counts.unexpected += check.accept(kv, nowNanos) ? 0 : 1;
            }
        }

        @Override
        public void onFailure(String message) {
            errors.add(Caller.UNAVAILABLE, message);
        }
    }
}
