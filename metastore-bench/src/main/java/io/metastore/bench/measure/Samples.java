package io.metastore.bench.measure;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Collects the samples of one row, and computes their spreads and ratios, which omit unmeasured figures.
 *
 * @param json the row's JSON object, which has an array of samples under each server's name, and no other arrays
 */
public record Samples(Map<String, Object> json) {
    public Samples() {
        this(new LinkedHashMap<>());
    }

    public void add(String server, Map<String, Object> figures) {
        json.putIfAbsent(server, new ArrayList<>());
        array(server).add(figures);
    }

    /** Returns the servers in the order of their first samples. */
    public List<String> servers() {
        return json.keySet().stream()
                .filter(name -> json.get(name) instanceof List)
                .toList();
    }

    public List<Sample> of(String server) {
        List<Sample> samples = new ArrayList<>();
        array(server).forEach(figures -> samples.add(new Sample(samples.size(), Json.asMap(figures))));
        return samples;
    }

    /** Returns the names of all figures, in the order in which they were added. */
    public List<String> names() {
        return servers().stream()
                .flatMap(server -> of(server).stream())
                .flatMap(sample -> sample.figures().keySet().stream())
                .distinct()
                .toList();
    }

    public int rounds() {
        return servers().stream().mapToInt(server -> array(server).size()).max().orElse(0);
    }

    public double sum(String server, String name) {
        return of(server).stream().mapToDouble(sample -> sample.number(name)).sum();
    }

    public Spread spread(String server, String name) {
        return spread(server, sample -> sample.number(name));
    }

    public Spread spread(String server, ToDoubleFunction<Sample> figure) {
        return Spread.of(
                of(server).stream().mapToDouble(figure).filter(Double::isFinite).toArray());
    }

    /** Returns the server's figure divided by the baseline's, for each round. */
    public List<Double> ratios(String server, String baseline, ToDoubleFunction<Sample> figure) {
        List<Sample> divisors = of(baseline);
        return of(server).stream()
                .limit(divisors.size())
                .map(sample -> figure.applyAsDouble(sample) / figure.applyAsDouble(divisors.get(sample.round())))
                .filter(Double::isFinite)
                .toList();
    }

    @SuppressWarnings("unchecked") // JSON arrays hold any value
    private List<Object> array(String server) {
        return json.get(server) instanceof List<?> list ? (List<Object>) list : List.of();
    }
}
