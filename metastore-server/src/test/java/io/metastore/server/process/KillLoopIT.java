package io.metastore.server.process;

import org.junit.jupiter.api.Tag;

/** The kill loop on the packaged server; {@code -Dkills=} sets its length. */
@Tag("faults")
class KillLoopIT extends KillLoopContract {

    @Override
    Program program() {
        return Binaries.metastore();
    }

    @Override
    int kills() {
        return Integer.getInteger("kills", 15);
    }
}
