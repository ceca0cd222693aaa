package io.metastore.bench.figures;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Everything that one command has measured, as its JSON file holds it.
 *
 * @param conditions facts about the machine, the servers and the load
 * @param rounds the value of each round, by server, scenario and figure
 */
public record Figures(
        Map<String, String> conditions,
        List<String> failures,
        Map<String, Map<String, Map<String, List<Double>>>> rounds) {
    public static final String METASTORE = "MetaStore";
    public static final String ETCD = "etcd";

    private static final Gson JSON =
            new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create();

    public Figures() {
        this(new LinkedHashMap<>(), new ArrayList<>(), new LinkedHashMap<>());
    }

    public static Figures read(Path file) throws IOException {
        Figures figures = JSON.fromJson(Files.readString(file), Figures.class);
        if (figures == null || figures.conditions == null || figures.failures == null || figures.rounds == null) {
            throw new IllegalArgumentException(file + " does not hold the figures of metastore-bench");
        }
        return figures;
    }

    public void write(Path file) throws IOException {
        // One line for the rounds of each figure.
        Files.writeString(file, JSON.toJson(this).replaceAll("(?<=\\[|\\d,|\\d)\n *(?=-?\\d|])", "") + "\n");
    }

    /** Adds one round, without the figures that are not finite. */
    public void add(String server, String scenario, Map<String, Double> round) {
        Map<String, List<Double>> values = rounds.computeIfAbsent(server, _ -> new LinkedHashMap<>())
                .computeIfAbsent(scenario, _ -> new LinkedHashMap<>());
        round.forEach((figure, value) -> {
            if (Double.isFinite(value)) {
                values.computeIfAbsent(figure, _ -> new ArrayList<>()).add(Math.round(value * 1e4) / 1e4);
            }
        });
    }

    public Map<String, List<Double>> of(String server, String scenario) {
        return rounds.getOrDefault(server, Map.of()).getOrDefault(scenario, Map.of());
    }

    public Spread spread(String server, String scenario, String figure) {
        return Spread.of(of(server, scenario).getOrDefault(figure, List.of()));
    }

    /** The only ratio that the tool prints: MetaStore's median divided by etcd's. */
    public double ratio(String scenario, String figure) {
        return spread(METASTORE, scenario, figure).median()
                / spread(ETCD, scenario, figure).median();
    }

    public String ratioText(String scenario, String figure) {
        double ratio = ratio(scenario, figure);
        return Double.isFinite(ratio) ? String.format(Locale.ROOT, "%.2f", ratio) : "-";
    }

    public boolean hasEtcd() {
        return rounds.containsKey(ETCD);
    }

    /** Returns a Markdown table of all figures of the scenario. */
    public String table(String scenario) {
        List<String> servers = List.copyOf(rounds.keySet());
        StringBuilder text = new StringBuilder("| " + scenario + " | " + String.join(" | ", servers));
        text.append(hasEtcd() ? " | Ratio |\n|" : " |\n|");
        text.repeat(" --- |", 1 + servers.size() + (hasEtcd() ? 1 : 0)).append('\n');
        for (String figure : of(servers.getFirst(), scenario).keySet()) {
            text.append("| ").append(figure);
            servers.forEach(server ->
                    text.append(" | ").append(spread(server, scenario, figure).text()));
            text.append(hasEtcd() ? " | " + ratioText(scenario, figure) + " |\n" : " |\n");
        }
        return text.toString();
    }
}
