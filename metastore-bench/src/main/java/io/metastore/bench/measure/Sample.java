package io.metastore.bench.measure;

import java.util.LinkedHashMap;
import java.util.Map;

/** The named figures of one server in one round. They are written to JSON as they are. */
public record Sample(int round, Map<String, Object> figures) {
    public Sample(int round) {
        this(round, new LinkedHashMap<>());
    }

    public void put(String name, double value) {
        figures.put(name, value);
    }

    public void putAll(Map<String, ?> more) {
        figures.putAll(more);
    }

    /** Returns NaN if the figure was not measured. */
    public double number(String name) {
        return Json.number(figures, name);
    }
}
