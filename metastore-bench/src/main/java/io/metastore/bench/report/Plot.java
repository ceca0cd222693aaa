package io.metastore.bench.report;

import io.metastore.bench.measure.ChartStyle;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.scenario.Profile;
import java.awt.BasicStroke;
import java.awt.Color;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.internal.chartpart.Chart;
import org.knowm.xchart.style.Styler;
import org.knowm.xchart.style.markers.SeriesMarkers;

/** The report's charts, as small PNG images. */
enum Plot {
    PERCENTILES("latency-percentiles", "Latency of PUT+GET pairs, 50 clients", "", "ms"),
    OVER_TIME("latency-over-time", "P99 of PUT under sustained load", "seconds", "ms"),
    WATCH("watch-fan-out", "Event throughput by watchers on one prefix", "watchers", "events/s"),
    VALUE_SIZE("value-size", "Throughput by value size, 8 clients", "bytes", "operations/s"),
    CLIENTS("throughput-clients", "Throughput by clients", "clients", "operations/s");

    private static final int WIDTH = 760;
    private static final int HEIGHT = 420;

    static {
        ChartStyle.renderWithoutDisplay();
    }

    /** One series of a chart. The lists have equal length. */
    private record Line(String operation, String server, List<Double> x, List<Double> y) {
        String name() {
            return operation + Recording.title(server);
        }

        Color color() {
            return server.equals(Recording.OURS) ? ChartStyle.METASTORE : ChartStyle.ETCD;
        }
    }

    final String file;
    private final String title;
    private final String xTitle;
    private final String yTitle;

    Plot(String file, String title, String xTitle, String yTitle) {
        this.file = file;
        this.title = title;
        this.xTitle = xTitle;
        this.yTitle = yTitle;
    }

    boolean hasData(Recording recording) {
        return !lines(recording).isEmpty();
    }

    byte[] png(Recording recording) throws IOException {
        Chart<?, ?> chart = this == PERCENTILES ? bars(lines(recording)) : curves(lines(recording));
        chart.setTitle(title);
        chart.getStyler()
                .setLegendPosition(Styler.LegendPosition.OutsideE)
                .setChartBackgroundColor(Color.WHITE)
                .setPlotBorderVisible(false);
        return ChartEncoder.getBytes(chart, "png");
    }

    private XYChart curves(List<Line> lines) {
        XYChart chart = new XYChart(WIDTH, HEIGHT);
        chart.setXAxisTitle(xTitle);
        chart.setYAxisTitle(yTitle);
        // A logarithmic axis has labels only at powers of ten, so narrow ranges need a linear one.
        boolean fromZero = this != VALUE_SIZE;
        ChartStyle.usePlainNumbers(chart.getStyler());
        chart.getStyler().setXAxisLogarithmic(this != OVER_TIME).setYAxisLogarithmic(!fromZero);
        if (fromZero) {
            chart.getStyler().setYAxisMin(0.0);
        }
        for (Line line : lines) {
            XYSeries series = chart.addSeries(line.name(), line.x(), line.y());
            series.setLineColor(line.color());
            series.setMarkerColor(line.color());
            series.setMarker(line.x().size() > 20 ? SeriesMarkers.NONE : SeriesMarkers.CIRCLE);
            series.setLineStyle(
                    line.operation().startsWith("GET")
                            ? new BasicStroke(2, BasicStroke.CAP_BUTT, BasicStroke.JOIN_ROUND, 1, new float[] {6, 4}, 0)
                            : new BasicStroke(2));
        }
        return chart;
    }

    private CategoryChart bars(List<Line> lines) {
        CategoryChart chart = new CategoryChart(WIDTH, HEIGHT);
        chart.setYAxisTitle(yTitle);
        chart.getStyler().setAvailableSpaceFill(0.5);
        ChartStyle.usePlainNumbers(chart.getStyler());
        for (Line line : lines) {
            List<String> names = line.x().stream()
                    .map(percentile -> "P" + Numbers.text(percentile).replaceAll("\\.?0+$", ""))
                    .toList();
            chart.addSeries(line.name(), names, line.y()).setFillColor(line.color());
        }
        return chart;
    }

    /** Returns the series that have at least two points. */
    private List<Line> lines(Recording recording) {
        return Stream.of(Recording.OURS, Recording.ETCD)
                .flatMap(server -> lines(recording, server))
                .filter(line ->
                        line.x().size() >= 2 && line.x().size() == line.y().size())
                .toList();
    }

    private Stream<Line> lines(Recording recording, String server) {
        Profile profile = Profile.named(recording.profile());
        Function<String, Optional<Double>> rate = row -> recording.median(row, server, Figure.PER_SECOND);
        return switch (this) {
            case CLIENTS ->
                Stream.of(
                        line("PUT, ", server, profile.clients(), n -> rate.apply("put-clients-" + n)),
                        line("GET, ", server, profile.clients(), n -> rate.apply("get-clients-" + n)));
            case VALUE_SIZE ->
                Stream.of(
                        line("PUT, ", server, profile.valueBytes(), n -> rate.apply("put-bytes-" + n)),
                        line("GET, ", server, profile.valueBytes(), n -> rate.apply("get-bytes-" + n)));
            case WATCH -> Stream.of(line("", server, profile.watchers(), n -> rate.apply("w4-prefix-" + n)));
            case PERCENTILES ->
                Stream.of(line("", server, List.of(50, 99, 99.9), percentile -> {
                    String field = "p" + percentile.toString().replace(".", "") + "_us";
                    return recording.median("w1", server, new Figure(field + "/1000"));
                }));
            case OVER_TIME ->
                Stream.of(new Line(
                        "",
                        server,
                        recording.timeline("w2", server, new Figure("at_s")),
                        recording.timeline("w2", server, new Figure("p99_us/1000"))));
        };
    }

    /** Omits the points without a positive value, which a logarithmic axis cannot show. */
    private static Line line(
            String operation, String server, List<? extends Number> xs, Function<Number, Optional<Double>> y) {
        Line line = new Line(operation, server, new ArrayList<>(), new ArrayList<>());
        for (Number x : xs) {
            y.apply(x).filter(value -> value > 0).ifPresent(value -> {
                line.x().add(x.doubleValue());
                line.y().add(value);
            });
        }
        return line;
    }
}
