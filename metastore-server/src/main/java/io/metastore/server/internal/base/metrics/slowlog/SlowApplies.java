package io.metastore.server.internal.base.metrics.slowlog;

import io.metastore.storage.state.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs applied commands and reads that exceed {@code --warning-apply-duration} (etcd:
 * server/etcdserver/txn/util.go).
 */
public final class SlowApplies {
    private static final Logger LOG = LoggerFactory.getLogger(SlowApplies.class);
    /**
     * The maximum number of commands logged per entry.
     */
    private static final int MAX_SHOWN = 3;

    private final Duration threshold;
    private final long thresholdNanos;
    private final WorkClocks clocks = new WorkClocks();
    private final SlowLog log = new SlowLog();
    private final LongAdder slow = new LongAdder();

    public SlowApplies(Duration threshold) {
        this.threshold = threshold;
        this.thresholdNanos = threshold.toNanos();
    }

    /**
     * Returns the start time for a measurement.
     */
    public long now() {
        return System.nanoTime();
    }

    /**
     * The number of slow applies so far.
     */
    public long count() {
        return slow.sum();
    }

    /**
     * Records the execution of an entry's commands and returns the current time.
     */
    public long executed(long since, List<Command> commands) {
        long now = System.nanoTime();
        if (now - since > thresholdNanos) {
            logSlowApply(now - since, "", text(commands), "");
        }
        return now;
    }

    /**
     * Records the write of a batch of applied entries.
     */
    public void written(long since, int entries) {
        long took = System.nanoTime() - since;
        if (took > thresholdNanos) {
            logSlowApply(took, "write of a batch ", "entries:" + entries, "");
        }
    }

    /**
     * Records a completed local read.
     */
    void read(long nanos, String prefix, Object request, long responseBytes) {
        logSlowApply(nanos, prefix, RequestText.of(request), "size:" + responseBytes);
    }

    public WorkClocks clocks() {
        return clocks;
    }

    boolean isSlow(long nanos) {
        return nanos > thresholdNanos;
    }

    private void logSlowApply(long nanos, String prefix, String request, String response) {
        slow.increment();
        if (log.isOpen()) {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("took", SlowLog.text(nanos));
            fields.put("expected-duration", SlowLog.text(threshold.toNanos()));
            fields.put("prefix", prefix);
            fields.put("request", request);
            fields.put("response", response);
            log.warn(LOG, "apply request took too long", fields);
        }
    }

    private static String text(List<Command> commands) {
        List<String> shown = new ArrayList<>();
        for (Command command : commands.subList(0, Math.min(MAX_SHOWN, commands.size()))) {
            shown.add(text(command));
        }
        if (commands.size() > MAX_SHOWN) {
            shown.add(String.format(Locale.ROOT, "and %d more", commands.size() - MAX_SHOWN));
        }
        return String.join(" ", shown);
    }

    /**
     * Non-KV commands are logged by name only, because they may contain hashes and tokens.
     */
    private static String text(Command command) {
        return switch (command) {
            case Command.Asked asked -> text(asked.command());
            case Command.Put(var request) -> "Put:<" + RequestText.of(request) + ">";
            case Command.Txn(var request) -> "Txn:<" + RequestText.of(request) + ">";
            case Command.DeleteRange(var request) -> "DeleteRange:<" + RequestText.of(request) + ">";
            case Command.Compact(var request) -> "Compact:<" + RequestText.of(request) + ">";
            default -> command.getClass().getSimpleName();
        };
    }
}
