package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import io.metastore.embedded.internal.Session;
import io.metastore.embedded.metrics.MetricsSink.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/** The metrics of a queue that this process consumes. Only {@link #record} is thread-safe. */
final class QueueMeters {
    /** How a claim has ended. */
    enum Outcome {
        COMPLETED,
        FAILED,
        DEAD_LETTER
    }

    private final Session session;
    private final String prefix;
    private final Map<Outcome, Total> totals = Maps.toMap(List.of(Outcome.values()), _ -> new Total());
    private final List<Runnable> removals = new ArrayList<>();

    private static final class Total {
        final LongAdder jobs = new LongAdder();
        final DoubleAdder seconds = new DoubleAdder();
    }

    QueueMeters(Session session, String prefix) {
        this.session = session;
        this.prefix = prefix;
    }

    void record(Outcome outcome, long nanos) {
        totalOf(outcome).jobs.increment();
        totalOf(outcome).seconds.add(nanos / 1e9);
    }

    private Total totalOf(Outcome outcome) {
        return requireNonNull(totals.get(outcome));
    }

    void publish(Supplier<QueueConsumer> consumer) {
        String queue = session.kv().namespace().encode(prefix).toStringUtf8();
        Map<String, String> tags = Map.of("queue", queue);
        add(
                Kind.GAUGE,
                "jobs",
                "Jobs that are not completed.",
                tags,
                () -> consumer.get().view.jobCount());
        add(
                Kind.GAUGE,
                "oldest_job_seconds",
                "How long the oldest job has been due, as far as this consumer has seen.",
                tags,
                () -> consumer.get().view.oldestAgeMillis() / 1000.0);
        add(
                Kind.GAUGE,
                "running_jobs",
                "Jobs that this consumer is running.",
                tags,
                () -> consumer.get().claims.runningCount());
        add(
                Kind.GAUGE,
                "dead_letters",
                "Jobs in the dead-letter queue.",
                tags,
                () -> consumer.get().view.deadLetterCount());
        add(
                Kind.COUNTER,
                "failures",
                "Attempts of this consumer that did not complete their job.",
                tags,
                () -> totalOf(Outcome.FAILED).jobs.doubleValue()
                        + totalOf(Outcome.DEAD_LETTER).jobs.doubleValue());
        totals.forEach((outcome, total) -> {
            Map<String, String> byOutcome =
                    Map.of("queue", queue, "outcome", outcome.name().toLowerCase(Locale.ROOT));
            add(
                    Kind.COUNTER,
                    "attempts",
                    "Attempts of this consumer that have ended.",
                    byOutcome,
                    total.jobs::doubleValue);
            add(Kind.COUNTER, "attempt_seconds", "Time spent in those attempts.", byOutcome, total.seconds::sum);
        });
    }

    private void add(Kind kind, String name, String description, Map<String, String> tags, DoubleSupplier value) {
        removals.add(session.addMeter(kind, "metastore_queue_" + name, description, tags, value));
    }

    void remove() {
        removals.forEach(Runnable::run);
    }
}
