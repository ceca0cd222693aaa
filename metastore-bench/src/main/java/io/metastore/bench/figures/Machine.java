package io.metastore.bench.figures;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Map;

/** Describes when and where a command ran. */
public final class Machine {
    private static final Path CPU_INFO = Path.of("/proc/cpuinfo");

    private Machine() {}

    public static void describe(Map<String, String> facts) throws IOException {
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        facts.put("date", LocalDate.now(ZoneOffset.UTC).toString());
        facts.put("os", system.getName() + " " + system.getVersion());
        facts.put("cpu", system.getAvailableProcessors() + " cores, " + system.getArch() + cpuModel());
        facts.put("memory-gib", Long.toString(Math.round(system.getTotalMemorySize() / (double) (1 << 30))));
        facts.put("java", System.getProperty("java.version"));
    }

    /** Only Linux names the model. */
    private static String cpuModel() throws IOException {
        if (!Files.exists(CPU_INFO)) {
            return "";
        }
        return Files.readAllLines(CPU_INFO).stream()
                .filter(line -> line.startsWith("model name"))
                .findFirst()
                .map(line -> "," + line.substring(line.indexOf(':') + 1))
                .orElse("");
    }
}
