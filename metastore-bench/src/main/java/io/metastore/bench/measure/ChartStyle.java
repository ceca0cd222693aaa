package io.metastore.bench.measure;

import java.awt.Color;

/** The settings that all charts share. */
public final class ChartStyle {
    public static final Color METASTORE = new Color(0x1f, 0x5f, 0xa8);
    public static final Color ETCD = new Color(0xd9, 0x6b, 0x0b);

    private ChartStyle() {}

    /** Call this before the first chart is created. */
    public static void renderWithoutDisplay() {
        System.setProperty("java.awt.headless", "true");
    }
}
