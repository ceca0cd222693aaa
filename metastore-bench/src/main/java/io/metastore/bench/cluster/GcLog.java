package io.metastore.bench.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/**
 * GC pauses parsed from the output of a JVM with {@code -Xlog:gc} or a Go program with {@code GODEBUG=gctrace=1}. Go's
 * first and third phases stop the world.
 */
public record GcLog(long pauses, double totalMillis, double longestMillis) {
    private static final Pattern JAVA = Pattern.compile("GC\\(\\d+\\) Pause .* (\\d+\\.\\d+)ms$");
    private static final Pattern GO =
            Pattern.compile("^gc \\d+ @[0-9.]+s \\d+%: ([0-9.]+)\\+[0-9.]+\\+([0-9.]+) ms clock");

    public static GcLog read(Path serverLog) {
        try {
            return parse(Files.readString(serverLog, StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the pauses since an earlier sample. The longest pause still covers the whole log. */
    public GcLog since(GcLog earlier) {
        return new GcLog(pauses - earlier.pauses, totalMillis - earlier.totalMillis, longestMillis);
    }

    static GcLog parse(String log) {
        List<double[]> pauses =
                log.lines().map(GcLog::stops).filter(stops -> stops.length > 0).toList();
        DoubleSummaryStatistics millis =
                pauses.stream().flatMapToDouble(DoubleStream::of).summaryStatistics();
        return new GcLog(pauses.size(), millis.getSum(), Math.max(0, millis.getMax()));
    }

    private static double[] stops(String line) {
        Matcher java = JAVA.matcher(line);
        if (java.find()) {
            return new double[] {Double.parseDouble(java.group(1))};
        }
        Matcher go = GO.matcher(line);
        return go.find()
                ? new double[] {Double.parseDouble(go.group(1)), Double.parseDouble(go.group(2))}
                : new double[0];
    }
}
