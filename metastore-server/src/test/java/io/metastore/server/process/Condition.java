package io.metastore.server.process;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A property of the machine or network that lasts for a whole run; faults happen on top of it. {@code -Dcondition=NAME}
 * selects one for every {@link ProcessMember}.
 *
 * <p>Slow fsyncs need a C compiler, and strace for etcd. A slow link is a proxy on each advertised port, which the
 * harness's own clients bypass.
 */
public enum Condition {
    NONE,
    FSYNC_10MS,
    FSYNC_400MS,
    ONE_CORE,
    CORES_128_256MIB,
    CORES_64_16GIB,
    /** With 20 ms of jitter. */
    RTT_100MS,
    /** In each direction, shared by all connections to a port. */
    LINK_2MBIT,
    /** The process is stopped for 70 ms of every 100. */
    CPU_QUOTA,
    /** Two other programs per core compute at normal priority. */
    BUSY_NEIGHBOURS;

    public static Condition selected() {
        return valueOf(System.getProperty("condition", "NONE").toUpperCase(Locale.ROOT));
    }

    /** The conditions for a parameterized test: each one with {@code -Dconditions=all}, or else the selected one. */
    public static List<Condition> requested() {
        return "all".equals(System.getProperty("conditions"))
                ? List.copyOf(EnumSet.complementOf(EnumSet.of(NONE)))
                : List.of(selected());
    }

    /** Whether the condition makes an election take seconds longer. */
    public boolean isSlow() {
        return this == FSYNC_400MS || this == RTT_100MS || this == LINK_2MBIT || this == CPU_QUOTA;
    }

    /** The memory of the machine, if the condition sets it. */
    public OptionalLong memoryBytes() {
        return switch (this) {
            case CORES_128_256MIB -> OptionalLong.of(256L << 20);
            case CORES_64_16GIB -> OptionalLong.of(16L << 30);
            default -> OptionalLong.empty();
        };
    }

    /** The shape of every link, if the condition sets it. */
    public Optional<TcpProxy.Shape> link() {
        return switch (this) {
            case RTT_100MS ->
                Optional.of(new TcpProxy.Shape(Duration.ofMillis(40), Duration.ofMillis(20), 0, 64 << 10));
            case LINK_2MBIT ->
                Optional.of(new TcpProxy.Shape(Duration.ZERO, Duration.ZERO, 2_000_000 / Byte.SIZE, 64 << 10));
            default -> Optional.empty();
        };
    }

    /** Returns the program with this condition's disk, cores and memory. */
    Program applyTo(Program program) throws IOException {
        return switch (this) {
            case FSYNC_10MS -> withSlowSyncs(program, Duration.ofMillis(10));
            case FSYNC_400MS -> withSlowSyncs(program, Duration.ofMillis(400));
            case ONE_CORE -> withCores(program, 1);
            case CORES_128_256MIB -> withCores(program, 128);
            case CORES_64_16GIB -> withCores(program, 64);
            default -> program;
        };
    }

    private Program withCores(Program program, int cores) {
        if (!program.isMetaStore()) {
            return program.withEnvironment("GOMAXPROCS", Integer.toString(cores));
        }
        Program sized = memoryBytes().isEmpty()
                ? program
                : program.withEnvironment("METASTORE_HEAP", "")
                        .withFlags("--memory-budget=" + memoryBytes().getAsLong());
        return sized.withJavaOption("-XX:ActiveProcessorCount=" + cores);
    }

    private static Program withSlowSyncs(Program program, Duration delay) throws IOException {
        if (program.isMetaStore()) {
            return Preload.withSlowSyncs(program, delay);
        }
        // Go does not call the C library. With -D the traced program keeps the PID.
        List<String> traced = new ArrayList<>(List.of(
                Binaries.tool("strace").toString(),
                "-Dfqq",
                "--seccomp-bpf",
                "--output=/dev/null",
                "--trace=fsync,fdatasync",
                "--inject=fsync,fdatasync:delay_exit=" + delay.toMillis() + "ms"));
        traced.addAll(program.command());
        return new Program(program.name(), traced, program.environment());
    }
}
