package io.metastore.bench.report;

import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Sample;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Extracts one number from a workload's sample, or NaN if it was not measured. */
@FunctionalInterface
interface Figure {
    Figure PER_SECOND = first("per_second");
    Figure MEAN_MICROS = first("mean_us");
    Figure P50_MICROS = first("p50_us");
    Figure P99_MICROS = first("p99_us");
    Figure P999_MICROS = first("p999_us");
    Figure COUNT = first("count");
    Figure SECONDS = detail("seconds");
    Figure ERRORS = run -> run.number("errors");
    Figure SERVER_CPU_MICROS = detail("server_cpu_seconds").times(1e6).per(COUNT);

    Figure CLIENT_CPU_MICROS = detail("client_cpu_seconds").times(1e6).per(COUNT);
    Figure RESIDENT_MIB = detail("server_rss_bytes").times(1 / 1048576.0);
    Figure CORES = detail("server_cpu_seconds").per(SECONDS);
    Figure GC_PAUSES = run -> run.number("gc_pauses");
    Figure GC_SHARE = ((Figure) run -> run.number("gc_pause_ms")).times(0.1).per(SECONDS);
    Figure WRITTEN_BYTES_PER_OPERATION = detail("disk_written_bytes").per(COUNT);
    Figure FLUSHES_PER_OPERATION = detail("disk_flushes").per(COUNT);

    double in(Sample run);

    /** Reads a field of the first result row, which summarizes the workload. */
    static Figure first(String name) {
        return run -> number(lines(run).findFirst().orElse(null), name);
    }

    static Figure line(String line, String name) {
        return run -> number(
                lines(run)
                        .filter(row -> line.equals(row.get("name")))
                        .findFirst()
                        .orElse(null),
                name);
    }

    static Figure detail(String name) {
        return run -> number(run.figures().get("details"), name);
    }

    default Figure times(double factor) {
        return run -> in(run) * factor;
    }

    default Figure per(Figure denominator) {
        return run -> in(run) / denominator.in(run);
    }

    /** Converts a mean latency in microseconds to the operations per second of one closed-loop worker. */
    default Figure inverseMicros() {
        return run -> 1e6 / in(run);
    }

    private static Stream<Map<String, Object>> lines(Sample run) {
        return run.figures().get("rows") instanceof List<?> rows ? rows.stream().map(Json::asMap) : Stream.empty();
    }

    private static double number(@Nullable Object object, String name) {
        return Json.asMap(object).get(name) instanceof Number number ? number.doubleValue() : Double.NaN;
    }
}
