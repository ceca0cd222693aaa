package io.metastore.bench.cluster;

import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.load.Loads;
import java.time.Duration;

/** A server with auth on, loaded by a user who may read and write the keys of the load only. */
record AuthServerSetup(String name, ServerProgram program) implements ServerSetup {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    /** So long that no token ends while its server is stopped and the other one measured. */
    private static final Duration TOKEN_TTL = Duration.ofDays(1);

    static AuthServerSetup of(String name, ServerProgram program) {
        return new AuthServerSetup(name, program.with("--auth-token-ttl=" + TOKEN_TTL.toSeconds()));
    }

    @Override
    public AuthTokens prepare(Loads loads) {
        return loads.driver().admin(LIMIT).enableAuth(loads.keys().all().key());
    }
}
