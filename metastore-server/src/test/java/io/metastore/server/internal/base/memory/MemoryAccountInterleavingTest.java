package io.metastore.server.internal.base.memory;

import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that no interleaving of two threads exceeds the capacity. Public for Lincheck. */
@Param(name = "bytes", gen = IntGen.class, conf = "1:3")
@Tag("long")
public class MemoryAccountInterleavingTest {
    private final MemoryAccount.Share share = new MemoryAccount(16).share(MemoryUse.EVENTS);

    @Test
    void callsOfTwoThreadsAreLinearizable() {
        new ModelCheckingOptions()
                .iterations(10)
                .invocationsPerIteration(40)
                .actorsBefore(2)
                .actorsPerThread(3)
                .actorsAfter(2)
                .check(MemoryAccountInterleavingTest.class);
    }

    @Operation
    public boolean take(@Param(name = "bytes") int bytes) {
        return share.tryAcquire(bytes);
    }

    @Operation
    public void give(@Param(name = "bytes") int bytes) {
        share.release(bytes);
    }

    @Operation
    public long held() {
        return share.held();
    }
}
