package io.metastore.bench.measure;

import java.awt.Color;
import java.util.Locale;
import org.knowm.xchart.style.AxesChartStyler;

/** The settings that all charts share. */
public final class ChartStyle {
    public static final Color METASTORE = new Color(0x1f, 0x5f, 0xa8);
    public static final Color ETCD = new Color(0xd9, 0x6b, 0x0b);

    /** Axis labels with thousands separators and without exponents. */
    private static final String LABEL_PATTERN = "#,##0.##";

    private ChartStyle() {}

    public static void usePlainNumbers(AxesChartStyler styler) {
        styler.setLocale(Locale.ROOT);
        styler.setXAxisDecimalPattern(LABEL_PATTERN);
        styler.setYAxisDecimalPattern(LABEL_PATTERN);
    }

    /** Call this before the first chart is created. */
    public static void renderWithoutDisplay() {
        System.setProperty("java.awt.headless", "true");
    }
}
