package io.metastore.bench.workload;

import io.metastore.bench.client.Client;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** W4: puts to watched keys in turn. Every event must arrive once and in order. A value holds the time of its put. */
final class WatchScript implements Script {
    private final Plan.Data data;
    private final String prefix;
    private final UnaryOperator<String> padded;
    private final Duration eventTimeout;
    private final AtomicLong expected = new AtomicLong();
    private final AtomicLong received = new AtomicLong();
    private final Histogram putToEvent = new ConcurrentHistogram(3);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile long lastEventNanos = System.nanoTime();

    WatchScript(Plan.Data data, String prefix, UnaryOperator<String> padded, Client client, Duration eventTimeout) {
        this.eventTimeout = eventTimeout;
        this.data = data;
        this.prefix = prefix;
        this.padded = padded;
        for (int watcher = 0; watcher < data.watchers(); watcher++) {
            client.watch(data.sharedPrefix() ? prefix : directory(watcher), new Watcher());
        }
    }

    private String directory(long watcher) {
        return prefix + "watcher-" + watcher + "/";
    }

    @Override
    public String operate(Client client, int worker, long number) {
        var _ = client.put(
                directory((worker + number) % data.watchers()) + "key", padded.apply(System.nanoTime() + " "));
        expected.addAndGet(data.sharedPrefix() ? data.watchers() : 1);
        return "put";
    }

    /** Waits for the remaining events while they keep arriving. */
    @Override
    public void finish(Tally tally) throws InterruptedException {
        long seen = -1;
        long deadline = 0;
        while (received.get() < expected.get() && failure.get() == null) {
            if (received.get() > seen) {
                seen = received.get();
                deadline = System.nanoTime() + eventTimeout.toNanos();
            } else if (System.nanoTime() - deadline > 0) {
                break;
            }
            Thread.sleep(1);
        }
        Throwable cause = failure.get();
        if (cause != null) {
            tally.fail(cause);
        } else if (received.get() != expected.get()) {
            tally.fail(new IllegalStateException("received " + received + " of " + expected + " events"));
        }
        tally.lastedUntil(lastEventNanos);
        tally.events(expected.get(), putToEvent);
    }

    private final class Watcher implements Client.Listener {
        private long lastRevision;

        @Override
        public void onPut(long revision, String value) {
            if (revision <= lastRevision) {
                onFailure(new IllegalStateException("the event of revision " + revision + " followed " + lastRevision));
            }
            lastRevision = revision;
            long now = System.nanoTime();
            lastEventNanos = now;
            putToEvent.recordValue(now - Long.parseLong(value, 0, value.indexOf(' '), 10));
            received.incrementAndGet();
        }

        @Override
        public void onFailure(Throwable cause) {
            failure.compareAndSet(null, cause);
        }
    }
}
