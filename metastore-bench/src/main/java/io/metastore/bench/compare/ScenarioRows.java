package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.load.KeySpace;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The rows of alternating windows over one key space, on clusters of so many members, of two sides. */
record ScenarioRows(Pairing pairing, int members, int keys, int valueBytes, List<Scenario> specs) implements RowGroup {

    @Override
    public List<String> ids() {
        return specs.stream().map(Scenario::id).toList();
    }

    @Override
    public void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        List<Scenario> left = new ArrayList<>(specs);
        left.removeIf(spec -> !chosen.contains(spec.id()));
        for (int start = 0; start < options.starts && !left.isEmpty(); start++) {
            try (Comparison comparison = new Comparison(
                    launcher,
                    options,
                    pairing.sides(launcher),
                    members,
                    new KeySpace("bench/key/", keys),
                    valueBytes)) {
                for (Scenario spec : List.copyOf(left)) {
                    try {
                        report.add(comparison.measure(spec));
                    } catch (IllegalStateException e) {
                        report.fail(spec.id(), e);
                        left.remove(spec);
                    }
                }
                comparison.remarks().forEach(report::remark);
            }
            launcher.stopAll();
        }
    }
}
