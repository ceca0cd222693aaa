package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.scenario.Scenario;
import io.metastore.bench.scenario.Scenarios;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Measures the selected scenarios of one suite. A row that fails does not stop the others. */
record ScenarioRows(Scenarios.Suite suite) {
    RowGroup group() {
        return new RowGroup(suite.scenarios().stream().map(Scenario::id).toList(), this::run);
    }

    private void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report) {
        List<Scenario> left = new ArrayList<>(suite.scenarios());
        left.removeIf(scenario -> !chosen.contains(scenario.id()));
        for (int start = 0; start < options.starts && !left.isEmpty(); start++) {
            try (Comparison comparison = new Comparison(
                    launcher,
                    options,
                    suite.pairing().sides(launcher),
                    suite.members(),
                    left.get(0).dataset())) {
                for (Scenario scenario : List.copyOf(left)) {
                    try {
                        report.add(comparison.measure(scenario));
                    } catch (IllegalStateException e) {
                        report.fail(scenario.id(), e);
                        left.remove(scenario);
                    }
                }
                comparison.remarks().forEach(report::remark);
            }
            launcher.stopAll();
        }
    }
}
