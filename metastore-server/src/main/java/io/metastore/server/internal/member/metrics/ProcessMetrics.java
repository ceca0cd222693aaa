package io.metastore.server.internal.member.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import io.metastore.server.internal.base.metrics.Metrics;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Process and JVM metrics. The {@code process_} series use the Prometheus Go client's names and kernel values. */
final class ProcessMetrics {
    private static final double NANOS_PER_SECOND = 1e9;
    private static final double MILLIS_PER_SECOND = 1e3;
    private static final int KIB = 1024;
    /** The value that the Go client reports for no limit. */
    private static final double UNLIMITED = Math.pow(2, Long.SIZE);

    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final Path NETWORK = Path.of("/proc/self/net/netstat");

    private final Metrics metrics;

    ProcessMetrics(Metrics metrics) {
        this.metrics = metrics;
    }

    void bind() {
        var runtime = ManagementFactory.getRuntimeMXBean();
        metrics.gauge(
                "process_start_time_seconds",
                "Start time of the process since unix epoch in seconds.",
                () -> runtime.getStartTime() / MILLIS_PER_SECOND);
        if (Files.isReadable(STATUS)) {
            kernel();
        }
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            if (canCountDescriptors(system)) {
                Supplier<Long> open = oncePerScrape(system::getOpenFileDescriptorCount);
                metrics.gauge("process_open_fds", "Number of open file descriptors.", open::get);
                metrics.gauge("os_fd_used", "The number of used file descriptors.", open::get);
            }
            metrics.gauge(
                    "process_max_fds", "Maximum number of open file descriptors.", system::getMaxFileDescriptorCount);
            metrics.gauge("os_fd_limit", "The file descriptor limit.", system::getMaxFileDescriptorCount);
            metrics.counter(
                    "process_cpu_seconds_total",
                    "Total user and system CPU time spent in seconds.",
                    () -> system.getProcessCpuTime() / NANOS_PER_SECOND);
        }
        jvm();
    }

    private static boolean canCountDescriptors(UnixOperatingSystemMXBean system) {
        try {
            return system.getOpenFileDescriptorCount() >= 0;
        } catch (InternalError linuxWithoutProc) {
            return false;
        }
    }

    /** Lets several series share one reading from the kernel. */
    private <T> Supplier<T> oncePerScrape(Supplier<T> source) {
        AtomicReference<@Nullable T> latest = new AtomicReference<>();
        metrics.beforeScrape(() -> latest.set(source.get()));
        return () -> Objects.requireNonNullElseGet(latest.get(), source);
    }

    private void kernel() {
        Supplier<List<String>> status = oncePerScrape(() -> lines(STATUS));
        metrics.gauge(
                "process_resident_memory_bytes",
                "Resident memory size in bytes.",
                () -> status(status.get(), "VmRSS:"));
        metrics.gauge(
                "process_virtual_memory_bytes", "Virtual memory size in bytes.", () -> status(status.get(), "VmSize:"));
        if (Files.isReadable(LIMITS)) {
            metrics.gauge(
                    "process_virtual_memory_max_bytes",
                    "Maximum amount of virtual memory available in bytes.",
                    ProcessMetrics::maxVirtualMemory);
        }
        if (Files.isReadable(NETWORK)) {
            Supplier<List<String>> network = oncePerScrape(() -> lines(NETWORK));
            metrics.counter(
                    "process_network_receive_bytes_total",
                    "Number of bytes received by the process over the network.",
                    () -> network(network.get(), "InOctets"));
            metrics.counter(
                    "process_network_transmit_bytes_total",
                    "Number of bytes sent by the process over the network.",
                    () -> network(network.get(), "OutOctets"));
        }
    }

    private void jvm() {
        var memory = ManagementFactory.getMemoryMXBean();
        metrics.gauge(
                "metastore_heap_used_bytes",
                "Bytes of the Java heap in use.",
                () -> memory.getHeapMemoryUsage().getUsed());
        metrics.gauge(
                "metastore_heap_max_bytes",
                "Maximum Java heap size in bytes.",
                () -> memory.getHeapMemoryUsage().getMax());
        ManagementFactory.getGarbageCollectorMXBeans().forEach(collector -> {
            metrics.counter(
                    "metastore_gc_collections_total",
                    "Number of garbage collections.",
                    collector::getCollectionCount,
                    "collector",
                    collector.getName());
            metrics.counter(
                    "metastore_gc_milliseconds_total",
                    "Time spent in garbage collection, in milliseconds.",
                    collector::getCollectionTime,
                    "collector",
                    collector.getName());
        });
    }

    private static double status(List<String> lines, String field) {
        for (String line : lines) {
            if (line.startsWith(field)) {
                return Double.parseDouble(line.replaceAll("[^0-9]", "")) * KIB;
            }
        }
        return Double.NaN;
    }

    private static double maxVirtualMemory() {
        for (String line : lines(LIMITS)) {
            if (line.startsWith("Max address space")) {
                String soft =
                        line.substring("Max address space".length()).trim().split("\\s+", 2)[0];
                return soft.equals("unlimited") ? UNLIMITED : Double.parseDouble(soft);
            }
        }
        return Double.NaN;
    }

    /** Covers the whole network namespace, including loopback, like the Go client. */
    private static double network(List<String> lines, String field) {
        List<String> table =
                lines.stream().filter(line -> line.startsWith("IpExt:")).toList();
        if (table.size() == 2) {
            String[] names = table.getFirst().split(" ", -1);
            String[] values = table.get(1).split(" ", -1);
            for (int i = 1; i < names.length && i < values.length; i++) {
                if (names[i].equals(field)) {
                    return Double.parseDouble(values[i]);
                }
            }
        }
        return Double.NaN;
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException gone) {
            return List.of();
        }
    }
}
