package io.metastore.server.internal.process.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class CompilerPriorityTest {
    private static final int SCHED_BATCH = 3;

    private record Scheduling(int policy, int nice) {}

    @Test
    void lowersOnlyTheNamedThreadAndLeavesItAShare() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/chrt")));
        Scheduling before = scheduling();
        FutureTask<Scheduling> lowered = new FutureTask<>(() -> {
            CompilerPriority.lower("to-be-lowered");
            return scheduling();
        });

        new Thread(lowered, "to-be-lowered-in-a-test").start();

        assertThat(lowered.get()).isEqualTo(new Scheduling(SCHED_BATCH, Math.min(19, before.nice() + 8)));
        assertThat(scheduling()).isEqualTo(before);
    }

    @Test
    void reportsAMissingThread() {
        assertThatThrownBy(() -> CompilerPriority.lower("no such thread"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no thread is named");
    }

    /** Fields 41 and 19 of proc_pid_stat(5). Field 3 follows the name. */
    private static Scheduling scheduling() throws IOException {
        String stat = Files.readString(Path.of("/proc/thread-self/stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return new Scheduling(Integer.parseInt(fields[41 - 3]), Integer.parseInt(fields[19 - 3]));
    }
}
