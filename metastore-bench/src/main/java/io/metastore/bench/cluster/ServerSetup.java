package io.metastore.bench.cluster;

import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.load.Loads;
import java.util.Optional;

/** Starts and prepares one side of a comparison. */
public interface ServerSetup {
    /** Returns the name for column headers. */
    String name();

    ServerProgram program();

    /** Runs once after the servers have started, and returns the tokens that clients must send. */
    default AuthTokens prepare(Loads loads) {
        return AuthTokens.NONE;
    }

    /** Returns a note from the server's own counters, after all measurements. */
    default Optional<String> remark(ServerProcess server) {
        return Optional.empty();
    }

    /** A server that needs no preparation. */
    record Plain(String name, ServerProgram program) implements ServerSetup {}
}
