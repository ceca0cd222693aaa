package io.metastore.bench.cluster;

import com.sun.management.OperatingSystemMXBean;
import io.metastore.bench.measure.DiskProbe;
import io.metastore.bench.measure.Latency;
import io.metastore.bench.measure.ProcessUsage;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Describes the machine, its disk and the servers for the header of a report. */
public final class Environment {
    private Environment() {}

    public static Map<String, Object> describeMachine(Path dir) throws IOException {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("date", LocalDate.now(ZoneOffset.UTC).toString());
        facts.put(
                "machine",
                String.format(
                        Locale.ROOT,
                        "%d CPUs (%s), %d kB memory, %s %s",
                        Runtime.getRuntime().availableProcessors(),
                        Files.isReadable(Path.of("/proc/cpuinfo"))
                                ? firstValue("/proc/cpuinfo", "model name")
                                : System.getProperty("os.arch"),
                        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                                        .getTotalMemorySize()
                                / 1024,
                        System.getProperty("os.name"),
                        System.getProperty("os.version")));
        Latency disk = DiskProbe.run(dir, 2_000);
        facts.put(
                "disk",
                String.format(
                        Locale.ROOT,
                        "%s, 4 KiB write + fdatasync p50 %.0f us, p99 %.0f us",
                        fileSystemType(dir),
                        disk.p50Micros(),
                        disk.p99Micros()));
        return facts;
    }

    /** Starts each program once to inspect its process. */
    public static Map<String, Object> describe(ServerLauncher launcher) throws IOException {
        Map<String, Object> facts = describeMachine(launcher.dir());
        for (ServerProgram program : launcher.programs()) {
            facts.put(program.name(), program.version());
            ServerProcess server = launcher.startFresh(program);
            facts.put(
                    program.name() + " command",
                    program.binary().getFileName() + " " + String.join(" ", program.extraArguments()));
            facts.put(program.name() + " runtime", runtime(server.pid()));
            launcher.stop(server);
        }
        return facts;
    }

    private static String fileSystemType(Path dir) {
        try {
            return Files.getFileStore(dir).type();
        } catch (IOException noMountTable) {
            return "unknown file system";
        }
    }

    /** Returns the JDK version and options of a JVM server, with local directories removed from paths. */
    private static String runtime(long pid) throws IOException {
        if (!ProcessUsage.HAS_PROC) {
            return "unknown runtime";
        }
        Path executable = Files.readSymbolicLink(Path.of("/proc", Long.toString(pid), "exe"));
        Path release = executable.resolveSibling("../release").normalize();
        if (!executable.endsWith("java") || !Files.exists(release)) {
            return "native";
        }
        List<String> words = new ArrayList<>();
        words.add("Java " + firstValue(release.toString(), "JAVA_VERSION"));
        byte[] line = Files.readAllBytes(Path.of("/proc", Long.toString(pid), "cmdline"));
        for (String argument : new String(line, StandardCharsets.UTF_8).split("\0", -1)) {
            if (argument.startsWith("-X")) {
                words.add(argument.replaceAll("=/.*/", "="));
            }
        }
        return String.join(" ", words);
    }

    private static String firstValue(String file, String key) throws IOException {
        for (String line : Files.readAllLines(Path.of(file))) {
            if (line.startsWith(key)) {
                return line.substring(key.length()).replaceAll("^[\\s:=]+", "").replace("\"", "");
            }
        }
        return "unknown";
    }
}
