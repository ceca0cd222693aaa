package io.metastore.server.process;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;

/** The kill loop on the packaged server; {@code -Dkills=} sets how many kills, of which the last waits for the calls. */
@Tag("faults")
@Order(1) // a long one that needs CPU begins first
class KillLoopIT extends KillLoopContract {

    @Override
    Program program() {
        return Binaries.metastore();
    }

    @Override
    int kills() {
        return Integer.getInteger("kills", 15);
    }

    /** Most of the calls that a build checks: one member takes a fraction of the CPU for one that three take. */
    @Override
    int leastCalls() {
        return 56_000;
    }
}
