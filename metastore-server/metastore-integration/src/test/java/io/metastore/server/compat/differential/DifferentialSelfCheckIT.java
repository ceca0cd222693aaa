package io.metastore.server.compat.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.ProcessMember;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The comparison detects an etcd whose responses occasionally have one injected error. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class DifferentialSelfCheckIT {

    /** With this seed, every injected error occurs within a few hundred steps. */
    private static final long SEED = 3;

    private static final int ENOUGH_STEPS = 4_000;
    private static final int FAULT_INTERVAL = 3;
    private static final int FAULT_COUNT = Integer.getInteger("differential.lies", 8);

    @TempDir
    Path directory;

    /** Returns a different random sample in each build. {@code -Ddifferential.lies=1000} selects all. */
    static List<ResponseFault> faults() {
        List<ResponseFault> faults = new ArrayList<>(ResponseFault.all());
        long seed = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);
        Collections.shuffle(faults, new Random(seed));
        return faults.subList(0, Math.min(FAULT_COUNT, faults.size()));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("faults")
    void detectsAlteredResponse(ResponseFault fault) {
        try (ProcessMember a = member("a").start();
                ProcessMember b = member("b").start();
                FaultInjectingProxy proxy = new FaultInjectingProxy(b.channel(), fault, FAULT_INTERVAL);
                Side first = new Side("etcd", a, ProcessMember::channel);
                Side second = new Side("faulty", b, member -> proxy.channel())) {
            Difference found = catchThrowableOfType(Difference.class, () -> run(first, second));

            assertThat(proxy.alteredCount())
                    .as("faults injected before %s", found)
                    .isPositive();
            assertThat(found)
                    .as("difference after %d injected faults", proxy.alteredCount())
                    .isNotNull();
            System.out.printf(
                    "%s: after %d injected faults, %s%n",
                    fault,
                    proxy.alteredCount(),
                    found.getMessage().lines().findFirst().orElse(""));
        }
    }

    private static void run(Side first, Side second) {
        new LockStep(SEED, first, second).run(ENOUGH_STEPS, 1_000, 0);
    }

    private ProcessMember member(String name) {
        return new ProcessMember(
                Binaries.etcd().withFlags("--unsafe-no-fsync", "--watch-progress-notify-interval=1s"),
                directory.resolve(name));
    }
}
