package io.metastore.bench.measure;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Reads the CPU time and resident memory of a process. */
public final class ProcessUsage {
    /** Stands for a CPU time that this system does not expose. */
    public static final long UNKNOWN_NANOS = -1;

    /** False on systems such as macOS, where memory, threads, disks and other processes are not measured. */
    public static final boolean HAS_PROC = Files.isReadable(Path.of("/proc/self/stat"));

    /** Linux reports CPU time in hundredths of a second, regardless of its timer frequency. */
    static final long NANOS_PER_TICK = 10_000_000;

    /** The current RSS, its anonymous part, and the peak RSS. */
    public record Memory(long residentBytes, long anonymousBytes, long peakBytes) {
        public static final Memory UNKNOWN = new Memory(0, 0, 0);

        public boolean isKnown() {
            return residentBytes > 0;
        }

        /** Like the other sizes in MiB, this is NaN if memory was not measured. */
        public double residentMebibytes() {
            return mebibytes(residentBytes);
        }

        private double mebibytes(long bytes) {
            return isKnown() ? bytes / 1048576.0 : Double.NaN;
        }

        public Memory plus(Memory other) {
            return new Memory(
                    residentBytes + other.residentBytes,
                    anonymousBytes + other.anonymousBytes,
                    peakBytes + other.peakBytes);
        }
    }

    private ProcessUsage() {}

    /** Returns the user and system time of the process, or {@link #UNKNOWN_NANOS}. */
    public static long cpuNanos(long pid) {
        if (HAS_PROC) {
            return parseCpuNanos(read(Path.of("/proc", Long.toString(pid), "stat")));
        }
        if (pid == ProcessHandle.current().pid()) {
            return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                    .getProcessCpuTime();
        }
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().totalCpuDuration())
                .map(Duration::toNanos)
                .orElse(UNKNOWN_NANOS);
    }

    /** Returns the CPU time of the live threads, grouped by name without a numeric suffix. */
    public static Map<String, Long> threadNanos(long pid) {
        if (!HAS_PROC) {
            return Map.of();
        }
        Map<String, Long> threads = new HashMap<>();
        try (DirectoryStream<Path> tasks = Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "task"))) {
            for (Path task : tasks) {
                try {
                    String stat = Files.readString(task.resolve("stat"));
                    threads.merge(parseRole(stat), parseCpuNanos(stat), Long::sum);
                } catch (IOException gone) {
                    // The thread exited after the directory was listed.
                }
            }
        } catch (IOException e) {
            throw new IllegalStateException("cannot read the threads of process " + pid + ": is it gone?", e);
        }
        return Map.copyOf(threads);
    }

    /** Sums the time of HotSpot's JIT compiler threads; 0 for a process that is not a JVM. */
    public static long compilerNanos(Map<String, Long> threads) {
        return threads.getOrDefault("C1 CompilerThre", 0L) + threads.getOrDefault("C2 CompilerThre", 0L);
    }

    public static Memory memory(long pid) {
        return HAS_PROC ? parseMemory(read(Path.of("/proc", Long.toString(pid), "status"))) : Memory.UNKNOWN;
    }

    static long parseCpuNanos(String stat) {
        // The name in parentheses may itself contain spaces and parentheses.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * NANOS_PER_TICK;
    }

    /** The kernel keeps the first 15 characters of a name. */
    static String parseRole(String stat) {
        String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
        String role = name.replaceFirst("[-#\\d ]+$", "");
        return role.isEmpty() ? name : role;
    }

    static Memory parseMemory(String status) {
        return new Memory(bytes(status, "VmRSS:"), bytes(status, "RssAnon:"), bytes(status, "VmHWM:"));
    }

    private static long bytes(String status, String field) {
        return status.lines()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> 1024 * Long.parseLong(line.split("\\s+", -1)[1]))
                .sum();
    }

    static String read(Path path) {
        try {
            return Files.readString(path);
        } catch (IOException e) {
            throw new IllegalStateException("cannot read " + path + ": is the process gone?", e);
        }
    }
}
