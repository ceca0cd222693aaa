package io.metastore.bench.cluster;

import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.load.Loads;
import java.time.Duration;

/** A server with auth enabled, called by a user who may access the benchmark's keys only. */
record AuthServerSetup(String name, ServerProgram program) implements ServerSetup {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** Long enough that no token expires while its server is suspended. */
    private static final Duration TOKEN_TTL = Duration.ofDays(1);

    static AuthServerSetup of(String name, ServerProgram program) {
        return new AuthServerSetup(name, program.with("--auth-token-ttl=" + TOKEN_TTL.toSeconds()));
    }

    @Override
    public AuthTokens prepare(Loads loads) {
        return loads.driver().admin(TIMEOUT).enableAuth(loads.keys().all().key());
    }
}
