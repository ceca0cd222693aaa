package io.metastore.bench.figures;

import static io.metastore.bench.figures.Figures.ETCD;
import static io.metastore.bench.figures.Figures.METASTORE;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FiguresTest {
    private final Figures figures = new Figures();

    /** The median of these rounds' own ratios is 1.29, which would count as a win. */
    @Test
    void ratioDividesTheMedians() {
        List.of(771.0, 1094.0, 758.0).forEach(value -> figures.add(METASTORE, "put", Map.of("per-s", value)));
        List.of(815.0, 850.0, 481.0).forEach(value -> figures.add(ETCD, "put", Map.of("per-s", value)));

        assertThat(figures.table("put")).endsWith("| per-s | 771 (758..1,094) | 815 (481..850) | 0.95 |\n");
    }

    @Test
    void missingFigureIsNotZero() {
        figures.add(METASTORE, "put", Map.of("cpu", Double.NaN));
        figures.add(ETCD, "put", Map.of("cpu", 2.0));

        assertThat(figures.spread(METASTORE, "put", "cpu").text()).isEqualTo("not measured");
        assertThat(figures.ratioText("put", "cpu")).isEqualTo("-");
    }

    @Test
    void fileKeepsEveryRound(@TempDir Path directory) throws Exception {
        List.of(-1.5, 2e7, 0.0001).forEach(value -> figures.add(METASTORE, "put", Map.of("growth", value)));
        figures.conditions().put("flags", "--a=[1,\n 2]");
        figures.failures().add("1 failed");

        figures.write(directory.resolve("figures.json"));

        assertThat(Figures.read(directory.resolve("figures.json"))).isEqualTo(figures);
    }
}
