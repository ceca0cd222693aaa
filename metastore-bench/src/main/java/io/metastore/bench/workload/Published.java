package io.metastore.bench.workload;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The best results that the Go project axfor/MetaStore published for a workload. They are means for one member and one
 * connection, on macOS with a four-core Core i5-8279U and 16 GB.
 *
 * @param condition the parameters of the published run
 * @param unit the unit of throughput
 * @param memoryRate the throughput of its memory engine, or 0 if none was published
 * @param rocksRate the throughput of its RocksDB engine, or 0 if none was published
 * @param allowedErrorPercent the error rate at which its test still passed
 * @param remark other published results, or the reason why there are none
 */
public record Published(
        String condition, String unit, double memoryRate, double rocksRate, double allowedErrorPercent, String remark) {
    static final Published W1 = new Published(
            "50 workers x 1000 pairs", "pairs/s", 1014.59, 372.68, 1, "mean 49.26 ms (memory), 133.57 ms (RocksDB)");
    static final Published W2 = new Published("20 workers, free running, 30 s", "PUT/s", 453, 173, 1, "");
    static final Published W3 =
            new Published("30 workers, free running", "op/s", 6476, 4921, 2, "about 96 % were GETs from a local map");
    static final Published W4 = new Published(
            "100 watches, 1000 events", "events/s", 0, 0, 0, "none: it did not complete within 20 minutes");
    static final Published W5 =
            new Published("10 workers x 1000 txns", "txn/s", 0, 0, 0, "none; its pass threshold was 150 txn/s");
    static final Published W6 = new Published(
            "2000 PUT, 2000 overwrites, compact, 500 GET",
            "op/s",
            0,
            0,
            0,
            "compaction of 100 revisions 54 ms (RocksDB)");

    static final Published SINGLE =
            new Published("go test -bench", "op/s", 0, 0, 0, "none: its timings include server startup and shutdown");

    String toText(double measuredRate) {
        StringBuilder text = new StringBuilder("  published by MetaStore in Go (")
                .append(condition)
                .append("):");
        if (memoryRate > 0) {
            text.append(String.format(
                    Locale.ROOT,
                    " memory %.2f %s (here x%.1f), RocksDB %.2f %s (here x%.1f)",
                    memoryRate,
                    unit,
                    measuredRate / memoryRate,
                    rocksRate,
                    unit,
                    measuredRate / rocksRate));
        }
        if (!remark.isEmpty()) {
            text.append(memoryRate > 0 ? "; " : " ").append(remark);
        }
        return text.append('\n').toString();
    }

    Map<String, Object> toMap() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("condition", condition);
        map.put("unit", unit);
        map.put("memory", memoryRate);
        map.put("rocksdb", rocksRate);
        map.put("remark", remark);
        return map;
    }
}
