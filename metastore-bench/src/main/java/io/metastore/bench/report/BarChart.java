package io.metastore.bench.report;

import io.metastore.bench.figures.Figures;
import io.metastore.bench.figures.Spread;
import java.util.List;
import java.util.Locale;
import java.util.SequencedMap;

/** Draws one figure of several scenarios as SVG. A library would need AWT and the system's fonts, which a server may lack. */
record BarChart(String title, String figure, SequencedMap<String, String> scenariosByLabel) {
    private static final List<String> COLORS = List.of("#1f6fb2", "#9aa5b1");
    private static final int LABEL_WIDTH = 200;
    private static final int BAR_WIDTH = 380;
    private static final int BAR_HEIGHT = 16;

    String svg(Figures figures) {
        List<String> servers = List.copyOf(figures.rounds().keySet());
        double largest = scenariosByLabel.values().stream()
                .flatMap(scenario -> servers.stream().map(server -> figures.spread(server, scenario, figure)))
                .mapToDouble(Spread::median)
                .filter(Double::isFinite)
                .max()
                .orElse(1);
        StringBuilder shapes = new StringBuilder(text(10, 10, title));
        int y = 40;
        for (var row : scenariosByLabel.entrySet()) {
            shapes.append(text(10, y, row.getKey()));
            for (int i = 0; i < servers.size(); i++, y += BAR_HEIGHT) {
                double value =
                        figures.spread(servers.get(i), row.getValue(), figure).median();
                int width = (int) (BAR_WIDTH * value / largest);
                shapes.append(String.format(
                        Locale.ROOT,
                        "<rect x='%d' y='%d' width='%d' height='%d' fill='%s'/>\n",
                        LABEL_WIDTH,
                        y,
                        width,
                        BAR_HEIGHT - 2,
                        COLORS.get(i)));
                shapes.append(text(LABEL_WIDTH + width + 6, y, Spread.text(value) + " " + servers.get(i)));
            }
            y += BAR_HEIGHT / 2;
        }
        return String.format(Locale.ROOT, """
                <svg xmlns='http://www.w3.org/2000/svg' width='720' height='%d' font-family='sans-serif' font-size='12'>
                <rect width='100%%' height='100%%' fill='white'/>
                %s</svg>
                """, y, shapes);
    }

    private static String text(int x, int top, String text) {
        return String.format(Locale.ROOT, "<text x='%d' y='%d'>%s</text>\n", x, top + 11, text);
    }
}
