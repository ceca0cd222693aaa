package io.metastore.server.process;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;

/** Runs the kill loop on the packaged server. {@code -Dkills=} sets the count; the last kill waits for enough calls. */
@Tag("faults")
@Order(1) // long, CPU-heavy tests start first
class KillLoopIT extends KillLoopContract {

    @Override
    Program program() {
        return Binaries.metastore();
    }

    @Override
    int kills() {
        return Integer.getInteger("kills", 15);
    }

    /**
     * This test makes most of a build's checked calls, because a call costs far less CPU on one member than on three.
     */
    @Override
    int leastCalls() {
        return 56_000;
    }
}
