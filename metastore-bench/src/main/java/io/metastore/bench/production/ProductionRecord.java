package io.metastore.bench.production;

import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The JSON file of a {@code production} run: its conditions, its failed rounds and the figures of every round. */
record ProductionRecord(List<String> conditions, List<String> failures, Samples samples) {
    /** Throws an IllegalArgumentException if the file cannot be read or is not such a record. */
    static ProductionRecord read(Path file) {
        Map<String, Object> json;
        try {
            json = Json.readObject(Files.readString(file));
        } catch (IOException | IllegalArgumentException e) {
            throw new IllegalArgumentException("cannot read " + file + ": " + e, e);
        }
        if (json.get("conditions") instanceof List<?> conditions
                && json.get("failures") instanceof List<?> failures
                && json.get("rounds") instanceof Map<?, ?> rounds) {
            return new ProductionRecord(texts(conditions), texts(failures), new Samples(Json.asMap(rounds)));
        }
        throw new IllegalArgumentException(file + " was not written by production --json");
    }

    void write(Path file) throws IOException {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("conditions", conditions);
        json.put("failures", failures);
        json.put("rounds", samples.json());
        Files.writeString(file, Json.write(json));
    }

    private static List<String> texts(List<?> values) {
        return values.stream().map(String::valueOf).toList();
    }
}
