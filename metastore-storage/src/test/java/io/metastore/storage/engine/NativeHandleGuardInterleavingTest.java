package io.metastore.storage.engine;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In every interleaving, no thread holds the guard while the native memory may be freed. */
@Tag("long")
class NativeHandleGuardInterleavingTest {
    private static final int ORDERS = 200;

    @Test
    void closedGuardPreventsUseAfterFree() {
        Lincheck.runConcurrentTest(ORDERS, () -> {
            Memory memory = new Memory();
            memory.runWhileInUse(() -> {
                memory.guard.close();
                if (memory.guard.awaitNoUsers(Duration.ZERO)) {
                    memory.freed = true;
                }
            });
        });
    }

    @Test
    void exclusiveAccessPreventsUseAfterFree() {
        Lincheck.runConcurrentTest(ORDERS, () -> {
            Memory memory = new Memory();
            memory.runWhileInUse(() -> {
                if (memory.guard.exclude(Duration.ZERO)) {
                    memory.freed = true;
                    memory.freed = false;
                    memory.guard.endExclusion();
                }
            });
        });
    }

    private static final class Memory {
        private final NativeHandleGuard guard = new NativeHandleGuard();
        private final AtomicInteger usesOfFreed = new AtomicInteger();
        private volatile boolean freed;

        void runWhileInUse(Runnable owner) {
            Thread user = new Thread(this::use);
            user.start();
            owner.run();
            try {
                user.join();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            if (usesOfFreed.get() != 0 || guard.users() != 0) {
                throw new AssertionError(usesOfFreed + " uses of freed memory, " + guard.users() + " users left");
            }
        }

        private void use() {
            try {
                guard.enter();
            } catch (EngineClosedException rejected) {
                return;
            }
            if (freed) {
                usesOfFreed.incrementAndGet();
            }
            guard.exit();
        }
    }
}
