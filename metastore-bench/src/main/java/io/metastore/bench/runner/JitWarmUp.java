package io.metastore.bench.runner;

import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.measure.CpuSample;
import io.metastore.bench.measure.ProcessUsage;
import java.time.Duration;
import java.util.function.Supplier;

/** Repeats a load until the JIT compilers of both the server and this client are nearly idle. */
public final class JitWarmUp {
    /** The share of one core below which the compilers count as idle. */
    private static final double IDLE_SHARE = 0.1;

    private JitWarmUp() {}

    /** Runs the load at least once, and stops at the first error or after the time limit. */
    public static void run(Duration limit, Supplier<LoadResult> load) {

        long start = System.nanoTime();
        boolean compiling;
        do {
            long clientBefore = clientCompilerNanos();
            CpuSample.Use cpu = load.get().orThrow().cpu();
            // Without per-thread CPU times, the warm-up runs until the limit.
            compiling = cpu.serverThreads().isEmpty()
                    || ProcessUsage.compilerNanos(cpu.serverThreads()) + clientCompilerNanos() - clientBefore
                            > IDLE_SHARE * cpu.nanos();
        } while (compiling && System.nanoTime() - start < limit.toNanos());
    }

    private static long clientCompilerNanos() {
        return ProcessUsage.compilerNanos(
                ProcessUsage.threadNanos(ProcessHandle.current().pid()));
    }
}
