package io.metastore.storage.engine;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Test;

/** In whatever order the steps of the threads come, nobody is inside while the memory may be freed. */
class GateInterleavingTest {
    private static final int ORDERS = 200;

    @Test
    void nobodyIsInsideOnceAClosedGateHasNoUsers() {
        Lincheck.runConcurrentTest(ORDERS, () -> {
            Memory memory = new Memory();
            memory.whileItIsUsed(() -> {
                memory.gate.close();
                if (memory.gate.awaitNoUsers(Duration.ZERO)) {
                    memory.freed = true;
                }
            });
        });
    }

    @Test
    void nobodyIsInsideWhileOneHasTheGateForHimself() {
        Lincheck.runConcurrentTest(ORDERS, () -> {
            Memory memory = new Memory();
            memory.whileItIsUsed(() -> {
                if (memory.gate.exclude(Duration.ZERO)) {
                    memory.freed = true;
                    memory.freed = false;
                    memory.gate.endExclusion();
                }
            });
        });
    }

    private static final class Memory {
        private final Gate gate = new Gate();
        private final AtomicInteger usesOfFreed = new AtomicInteger();
        private volatile boolean freed;

        void whileItIsUsed(Runnable owner) {
            Thread user = new Thread(this::use);
            user.start();
            owner.run();
            try {
                user.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            if (usesOfFreed.get() != 0 || gate.users() != 0) {
                throw new AssertionError(usesOfFreed + " uses of freed memory, " + gate.users() + " users left");
            }
        }

        private void use() {
            try {
                gate.enter();
            } catch (EngineClosedException sentAway) {
                return;
            }
            if (freed) {
                usesOfFreed.incrementAndGet();
            }
            gate.exit();
        }
    }
}
