package io.metastore.bench.cluster;

import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.load.Loads;
import java.util.Optional;

/** One of the two that are measured in turn: how its servers are started, and what is done to them then. */
public interface ServerSetup {
    /** What it is called at the head of its columns. */
    String name();

    ServerProgram program();

    /** Called once, before any other load, when its servers have started. Returns what its clients are to show. */
    default AuthTokens prepare(Loads loads) {
        return AuthTokens.NONE;
    }

    /** What a server says of itself after all loads. */
    default Optional<String> remark(ServerProcess server) {
        return Optional.empty();
    }

    /** A server as it is. */
    record Plain(String name, ServerProgram program) implements ServerSetup {}
}
