package io.metastore.bench.production;

import static io.metastore.bench.production.ProductionTable.ETCD;
import static io.metastore.bench.production.ProductionTable.METASTORE;

import io.metastore.bench.measure.ChartStyle;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Samples;
import java.awt.Color;
import java.awt.Font;
import java.awt.Graphics2D;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import javax.imageio.ImageIO;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.HorizontalBarChart;
import org.knowm.xchart.style.Styler;

/** Draws the headline figures of {@code production} runs, each in a panel with a bar for etcd and for MetaStore. */
record ProductionPlot(List<Samples> runs) {
    private static final int COLUMNS = 3;
    private static final int PANEL_WIDTH = 340;
    private static final int PANEL_HEIGHT = 130;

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
            new Headline("leader-kill-slowest-ms", "Leader killed: slowest call, ms"));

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
        BufferedImage image = new BufferedImage(COLUMNS * PANEL_WIDTH, rows * PANEL_HEIGHT, BufferedImage.TYPE_INT_RGB);
        Graphics2D graphics = image.createGraphics();
        graphics.setBackground(Color.WHITE);
        graphics.clearRect(0, 0, image.getWidth(), image.getHeight());
        for (int i = 0; i < panels.size(); i++) {
            BufferedImage panel = BitmapEncoder.getBufferedImage(chart(panels.get(i)));
            graphics.drawImage(panel, i % COLUMNS * PANEL_WIDTH, i / COLUMNS * PANEL_HEIGHT, null);
        }
        graphics.dispose();
        ByteArrayOutputStream png = new ByteArrayOutputStream();
        ImageIO.write(image, "png", png);
        return png.toByteArray();
    }

    private static HorizontalBarChart chart(Panel panel) {
        HorizontalBarChart chart = new HorizontalBarChart(PANEL_WIDTH, PANEL_HEIGHT);
        chart.setTitle(panel.title());
        chart.getStyler()
                .setAxisTicksVisible(false)
                .setPlotGridLinesVisible(false)
                .setXAxisMin(0.0);
        chart.getStyler()
                .setChartTitleFont(new Font(Font.SANS_SERIF, Font.BOLD, 13))
                .setLegendFont(new Font(Font.SANS_SERIF, Font.PLAIN, 13))
                .setLegendPosition(Styler.LegendPosition.OutsideS)
                .setLegendLayout(Styler.LegendLayout.Horizontal)
                .setLegendBorderColor(Color.WHITE)
                .setChartBackgroundColor(Color.WHITE)
                .setPlotBorderVisible(false);
        addBar(chart, "etcd", panel.etcd(), ChartStyle.ETCD);
        addBar(chart, "MetaStore", panel.metastore(), ChartStyle.METASTORE);
        return chart;
    }

    /** The legend states the median, because a bar can be too short for a label. */
    private static void addBar(HorizontalBarChart chart, String server, double median, Color color) {
        chart.addSeries(server + " " + Numbers.text(median), List.of(median), List.of(""))
                .setFillColor(color);
    }
}
