package io.metastore.bench.report;

import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Sample;
import java.util.ArrayList;
import java.util.List;

/** Reads the time series of a row's last run. */
final class Timelines {
    private Timelines() {}

    /** One value for each interval; empty if there was no timeline. */
    static List<Double> values(Recording recording, String row, String server, String name) {
        List<Sample> runs = recording.runs(row, server);
        List<Double> values = new ArrayList<>();
        if (!runs.isEmpty() && runs.get(runs.size() - 1).figures().get("timeline") instanceof List<?> intervals) {
            for (Object interval : intervals) {
                if (Json.asMap(interval).get(name) instanceof Number number) {
                    values.add(number.doubleValue());
                }
            }
        }
        return values;
    }
}
