package io.metastore.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.metastore.server.ProcFs;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class LinuxThreadTest {
    @Test
    void lowersThePriorityOfTheNamedThreadIfTheJdkCanCallTheKernel() throws Exception {
        ProcFs.assumeMounted();
        FutureTask<Boolean> check = new FutureTask<>(() -> {
            LinuxThread self = LinuxThread.named("to-be-lowered");
            int before = self.nice();
            if (Runtime.version().feature() >= 23) {
                self.lowerPriority(3, Duration.ofMillis(4));
                assertThat(self.nice()).isEqualTo(Math.min(19, before + 3));
            } else {
                assertThatIOException().isThrownBy(() -> self.lowerPriority(3, Duration.ofMillis(4)));
                assertThat(self.nice()).isEqualTo(before);
            }
            return self.isRunnable();
        });
        new Thread(check, "to-be-lowered").start();

        assertThat(check.get()).isTrue();
        assertThatIOException().isThrownBy(() -> LinuxThread.named("no-such-thread"));
    }
}
