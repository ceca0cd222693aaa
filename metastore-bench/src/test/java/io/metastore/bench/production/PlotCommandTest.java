package io.metastore.bench.production;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.metastore.bench.CommandRun;
import io.metastore.bench.measure.ChartStyle;
import io.metastore.bench.measure.Samples;
import java.awt.Color;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlotCommandTest {
    @TempDir
    private Path dir;

    private final Samples samples = new Samples();

    @Test
    void barsAreProportionalToTheMedians() throws IOException {
        for (int millis : List.of(7, 8, 90)) {
            samples.add("etcd", Map.of("warm-update-p99-ms", millis));
            samples.add("metastore", Map.of("warm-update-p99-ms", 6));
        }

        assertThat(plot(List.of()).exitCode()).isZero();

        BufferedImage image = ImageIO.read(dir.resolve("plot.png").toFile());
        assertThat(barLength(image, ChartStyle.METASTORE) / barLength(image, ChartStyle.ETCD))
                .isCloseTo(0.75, withinPercentage(3));
    }

    @Test
    void neverComparesFiguresFromDifferentRuns() {
        samples.add("etcd", Map.of("warm-rss-mib", 100, "leader-kill-errors", 1));
        Samples second = new Samples();
        second.add("etcd", Map.of("leader-kill-errors", 29));
        second.add("metastore", Map.of("warm-rss-mib", 200, "leader-kill-errors", 0));

        assertThat(new ProductionPlot(List.of(samples, second)).panels())
                .containsExactly(new ProductionPlot.Panel("Leader killed: failed calls", 29, 0));
    }

    @Test
    void refusesARunWithAFailedRound() throws IOException {
        samples.add("etcd", Map.of("warm-rss-mib", 100));
        samples.add("metastore", Map.of("warm-rss-mib", 200));

        assertRefused(plot(List.of("round 2 metastore FAILED")), "round 2 metastore FAILED");
    }

    @Test
    void refusesARunWithoutEtcd() throws IOException {
        samples.add("metastore", Map.of("warm-rss-mib", 200));

        assertRefused(plot(List.of()), "no headline figure of both etcd and MetaStore");
    }

    @ParameterizedTest
    @CsvSource({"'| a table |', not a JSON object", "'{\"rows\": {}}', was not written by production --json"})
    void refusesAnotherFile(String content, String message) throws IOException {
        Files.writeString(dir.resolve("run.json"), content);

        assertRefused(plot(), message);
    }

    private CommandRun plot(List<String> failures) throws IOException {
        new ProductionRecord(List.of(), failures, samples).write(dir.resolve("run.json"));
        return plot();
    }

    private CommandRun plot() {
        return CommandRun.of(List.of("plot", "--from=" + dir.resolve("run.json"), "--out=" + dir.resolve("plot.png")));
    }

    private void assertRefused(CommandRun run, String message) {
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains(message);
        assertThat(dir.resolve("plot.png")).doesNotExist();
    }

    /** Returns the largest number of pixels of that color in one line. */
    private static double barLength(BufferedImage image, Color color) {
        return IntStream.range(0, image.getHeight())
                .mapToLong(y -> IntStream.range(0, image.getWidth())
                        .filter(x -> image.getRGB(x, y) == color.getRGB())
                        .count())
                .max()
                .orElseThrow();
    }
}
