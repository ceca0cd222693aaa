package io.metastore.bench.workload;

import com.google.common.primitives.Longs;
import io.metastore.bench.client.Client;
import io.metastore.bench.client.Client.Entry;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** W4: puts to watched keys in turn. Every event must arrive once and in order. A value holds the time of its put and the number of its key. */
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
            client.watch(data.sharedPrefix() ? prefix : directory(watcher), new Watcher(watcher));
        }
    }

    private String directory(long watcher) {
        return prefix + "watcher-" + watcher + "/";
    }

    private Entry entry(long putNanos, long watcher) {
        return new Entry(directory(watcher) + "key", padded.apply(putNanos + " " + watcher + " "));
    }

    @Override
    public String operate(Client client, int worker, long number) {
        Entry entry = entry(System.nanoTime(), (worker + number) % data.watchers());
        var _ = client.put(entry.key(), entry.value());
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
        private final int number;
        private long lastRevision;

        Watcher(int number) {
            this.number = number;
        }

        @Override
        public void onPut(long revision, Entry event) {
            if (revision <= lastRevision) {
                onFailure(new IllegalStateException("the event of revision " + revision + " followed " + lastRevision));
            }
            lastRevision = revision;
            long now = System.nanoTime();
            lastEventNanos = now;
            String[] fields = event.value().split(" ", 3);
            Long putNanos = Longs.tryParse(fields[0]);
            Long watcher = fields.length < 3 ? null : Longs.tryParse(fields[1]);
            if (putNanos == null
                    || watcher == null
                    || now - putNanos < 0
                    || !event.equals(entry(putNanos, data.sharedPrefix() ? watcher : number))) {
                onFailure(new IllegalStateException(
                        "watcher " + number + " received what no worker has put for it, at " + event.key()));
                return;
            }
            putToEvent.recordValue(now - putNanos);
            received.incrementAndGet();
        }

        @Override
        public void onFailure(Throwable cause) {
            failure.compareAndSet(null, cause);
        }
    }
}
