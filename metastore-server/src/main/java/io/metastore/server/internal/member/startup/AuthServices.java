package io.metastore.server.internal.member.startup;

import io.metastore.raft.ReadBarrier;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.value.GoDuration;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.auth.Passwords;
import io.metastore.server.internal.base.auth.TokenOptions;
import io.metastore.server.internal.base.auth.Tokens;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.features.audit.AuditLog;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.interceptor.Auditor;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Authentication, authorization and auditing of client calls. */
record AuthServices(
        Tokens tokens,
        Access access,
        Passwords passwords,
        @Nullable Auditor auditor) {
    private static final Duration AUDIT_REPORT = Duration.ofMinutes(1);

    /** @param reads completes when Raft has started */
    static AuthServices start(
            ServerConfig config,
            StateMachine state,
            CompletableFuture<ReadBarrier> reads,
            MemberThreads threads,
            Metrics metrics,
            Closer closer)
            throws StartException, IOException {
        Tokens tokens = tokens(config);
        Access access = new Access(
                state.auth(),
                tokens,
                config.clients().tls().clientCertAuth() ? Access::certifiedName : connection -> null,
                () -> reads.thenCompose(ReadBarrier::drainLog));
        AuditLog audit = null;
        if (config.audit().isPresent()) {
            audit = closer.register(AuditLog.start(
                    config.audit().get(),
                    threads.factory("audit"),
                    MemoryBudget.of(config).auditBytes()));
            audit.registerMetrics(metrics);
            threads.repeat(AUDIT_REPORT, audit::report);
        }
        int cores = MemoryBudget.of(config).cores();
        Passwords passwords =
                new Passwords(config.auth().bcryptCost(), SchedulerLanes.lane(threads, "bcrypt", cores, cores));
        return new AuthServices(tokens, access, passwords, audit == null ? null : new Auditor(audit, access));
    }

    private static Tokens tokens(ServerConfig config) throws StartException {
        try {
            return parseTokenOptions(config).load(System::nanoTime, InstantSource.system());
        } catch (TokenOptions.InvalidOptionsException invalid) {
            throw new StartException(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    static TokenOptions.Parsed parseTokenOptions(ServerConfig config) throws StartException {
        try {
            return new TokenOptions(text -> GoDuration.parse(text)
                            .orElseThrow(() -> new IllegalArgumentException("not a duration: " + text)))
                    .parse(config.auth());
        } catch (TokenOptions.InvalidOptionsException invalid) {
            throw new StartException(String.valueOf(invalid.getMessage()), invalid);
        }
    }
}
