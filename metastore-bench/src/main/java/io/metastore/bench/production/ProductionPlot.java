package io.metastore.bench.production;

import static io.metastore.bench.production.ProductionTable.ETCD;
import static io.metastore.bench.production.ProductionTable.METASTORE;

import io.metastore.bench.measure.ChartStyle;
import io.metastore.bench.measure.Samples;
import java.awt.Color;
import java.awt.Font;
import java.awt.Graphics2D;
import java.awt.RenderingHints;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import javax.imageio.ImageIO;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.HorizontalBarChart;

/** Draws the headline figures of {@code production} runs, each in a panel with a bar for etcd and for MetaStore. */
record ProductionPlot(List<Samples> runs) {
    private static final int COLUMNS = 3;
    private static final int PANEL_WIDTH = 340;
    private static final int PANEL_HEIGHT = 140;
    private static final int LEGEND_HEIGHT = 36;
    private static final Font TEXT = new Font(Font.SANS_SERIF, Font.PLAIN, 13);

    private record Headline(String figure, String title) {}

    /** The medians of one figure, both from the same run. */
    record Panel(String title, double etcd, double metastore) {}

    /** Each row has one subject: a new cluster, a warm one, its costs, and a killed leader. */
    private static final List<Headline> HEADLINES = List.of(
            new Headline("first-calls-per-s", "Calls in the first second (more is better)"),
            new Headline("update-p50-ms", "New cluster: update p50, ms"),
            new Headline("update-p99-ms", "New cluster: update p99, ms"),
            new Headline("warm-update-p50-ms", "Warm: update p50, ms"),
            new Headline("warm-update-p99-ms", "Warm: update p99, ms"),
            new Headline("warm-read-p99-ms", "Warm: read p99, ms"),
            new Headline("warm-millicores", "Warm: CPU per member, millicores"),
            new Headline("warm-rss-mib", "Warm: RSS per member, MiB"),
            new Headline("next-lists-ms", "List of all objects, ms"),
            new Headline("peak-updates-per-s", "Peak updates per second (more is better)"),
            new Headline("leader-kill-errors", "Leader killed: failed calls"),
            new Headline("leader-kill-max-ms", "Leader killed: slowest call, ms"));

    /** Takes each figure from the first run that measured it on both servers, and omits it if none did. */
    List<Panel> panels() {
        return HEADLINES.stream()
                .flatMap(headline -> runs.stream()
                        .map(run -> new Panel(
                                headline.title(),
                                run.spread(ETCD, headline.figure()).median(),
                                run.spread(METASTORE, headline.figure()).median()))
                        .filter(panel -> !Double.isNaN(panel.etcd()) && !Double.isNaN(panel.metastore()))
                        .limit(1))
                .toList();
    }

    /** Needs at least one panel. */
    byte[] png() throws IOException {
        ChartStyle.renderWithoutDisplay();
        List<Panel> panels = panels();
        int rows = (panels.size() + COLUMNS - 1) / COLUMNS;
        BufferedImage image = new BufferedImage(
                COLUMNS * PANEL_WIDTH, LEGEND_HEIGHT + rows * PANEL_HEIGHT, BufferedImage.TYPE_INT_RGB);
        Graphics2D graphics = image.createGraphics();
        graphics.setBackground(Color.WHITE);
        graphics.clearRect(0, 0, image.getWidth(), image.getHeight());
        drawLegend(graphics, image.getWidth() / 2);
        for (int i = 0; i < panels.size(); i++) {
            BufferedImage panel = BitmapEncoder.getBufferedImage(chart(panels.get(i)));
            graphics.drawImage(panel, i % COLUMNS * PANEL_WIDTH, LEGEND_HEIGHT + i / COLUMNS * PANEL_HEIGHT, null);
        }
        graphics.dispose();
        ByteArrayOutputStream png = new ByteArrayOutputStream();
        ImageIO.write(image, "png", png);
        return png.toByteArray();
    }

    /** XChart can only give each panel its own legend. */
    private static void drawLegend(Graphics2D graphics, int center) {
        graphics.setRenderingHint(RenderingHints.KEY_TEXT_ANTIALIASING, RenderingHints.VALUE_TEXT_ANTIALIAS_ON);
        graphics.setFont(TEXT);
        drawLegendEntry(graphics, center - 90, "etcd", ChartStyle.ETCD);
        drawLegendEntry(graphics, center, "MetaStore", ChartStyle.METASTORE);
    }

    private static void drawLegendEntry(Graphics2D graphics, int x, String server, Color color) {
        graphics.setColor(color);
        graphics.fillRect(x, 10, 16, 16);
        graphics.setColor(Color.BLACK);
        graphics.drawString(server, x + 22, 23);
    }

    private static HorizontalBarChart chart(Panel panel) {
        HorizontalBarChart chart = new HorizontalBarChart(PANEL_WIDTH, PANEL_HEIGHT);
        chart.setTitle(panel.title());
        ChartStyle.usePlainNumbers(chart.getStyler());
        chart.getStyler()
                .setYAxisTicksVisible(false)
                .setPlotGridHorizontalLinesVisible(false)
                .setAxisTickLabelsFont(TEXT)
                .setXAxisMin(0.0);
        chart.getStyler()
                .setChartTitleFont(TEXT.deriveFont(Font.BOLD))
                .setLegendVisible(false)
                .setChartBackgroundColor(Color.WHITE)
                .setPlotBorderVisible(false);
        chart.addSeries("etcd", List.of(panel.etcd()), List.of("")).setFillColor(ChartStyle.ETCD);
        chart.addSeries("MetaStore", List.of(panel.metastore()), List.of("")).setFillColor(ChartStyle.METASTORE);
        return chart;
    }
}
