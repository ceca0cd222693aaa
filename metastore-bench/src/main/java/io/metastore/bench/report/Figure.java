package io.metastore.bench.report;

import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Sample;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A number in a workload's sample, as a product or quotient such as {@code server_cpu_seconds*1e6/count}. A name refers
 * to a field of the first result row, the details or the sample. {@code put:p99_us} refers to the result row "put".
 */
record Figure(String formula) {
    static final Figure PER_SECOND = new Figure("per_second");

    /** Returns NaN if a field was not measured. */
    double in(Sample run) {
        double result = 1;
        for (String step : ("*" + formula).split("(?=[*/])", -1)) {
            String term = step.substring(1);
            double value = Character.isDigit(term.charAt(0)) ? Double.parseDouble(term) : field(run, term);
            result = step.startsWith("*") ? result * value : result / value;
        }
        return result;
    }

    private static double field(Sample run, String term) {
        int colon = term.indexOf(':');
        Stream<Map<String, Object>> row = Json.asMaps(run.figures().get("rows"))
                .filter(fields -> colon < 0 || term.substring(0, colon).equals(fields.get("name")))
                .limit(1);
        return Stream.concat(row, Stream.of(Json.asMap(run.figures().get("details")), run.figures()))
                .mapToDouble(fields -> Json.number(fields, term.substring(colon + 1)))
                .filter(Double::isFinite)
                .findFirst()
                .orElse(Double.NaN);
    }
}
