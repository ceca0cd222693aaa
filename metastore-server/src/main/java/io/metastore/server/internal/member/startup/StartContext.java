package io.metastore.server.internal.member.startup;

import io.metastore.raft.FatalHandler;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.storage.engine.KvEngine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The settings, threads and events that all phases of one member's start share. Creating it opens no resource. */
final class StartContext {
    private static final int NAME_LOOKUP_QUEUE = 64;

    private final ServerConfig config;
    private final MemoryBudget memory;
    private final FatalHandler fatal;
    private final HostHooks host;
    private final Closer closer;
    private final MemberThreads threads;
    private final CatchUpGuard catchUpGuard;

    /** The engine, once it is open. After a fatal error it must not flush on close. */
    private final AtomicReference<@Nullable KvEngine> toAbandon = new AtomicReference<>();

    private final CompletableFuture<Void> caughtUp = new CompletableFuture<>();
    private final CompletableFuture<Void> removal = new CompletableFuture<>();
    private final CompletableFuture<StartException> exit = new CompletableFuture<>();

    StartContext(ServerConfig config, HostHooks host, Closer closer) {
        this.config = config;
        this.memory = MemoryBudget.of(config);
        this.fatal = (description, cause) -> {
            KvEngine opened = toAbandon.get();
            if (opened != null) {
                opened.abandon();
            }
            host.fatal().fatal(description, cause);
        };
        this.host = host;
        this.closer = closer;
        this.catchUpGuard = new CatchUpGuard(config);
        this.threads = new MemberThreads(
                "metastore-" + config.name() + "-",
                (thread, cause) -> this.fatal.fatal("thread " + thread.getName() + " died", cause));
    }

    ServerConfig config() {
        return config;
    }

    MemoryBudget memory() {
        return memory;
    }

    FatalHandler fatal() {
        return fatal;
    }

    HostHooks host() {
        return host;
    }

    Closer closer() {
        return closer;
    }

    MemberThreads threads() {
        return threads;
    }

    CatchUpGuard catchUpGuard() {
        return catchUpGuard;
    }

    /** See {@link HostHooks#closing}. */
    CompletableFuture<Void> closing() {
        return host.closing();
    }

    /** Completes when this member has applied all entries that were committed before it started. */
    CompletableFuture<Void> caughtUp() {
        return caughtUp;
    }

    /** Completes when the cluster has removed this member. */
    CompletableFuture<Void> removal() {
        return removal;
    }

    /** Completes when the member has lost its data, or its peers have another timeline. */
    CompletableFuture<StartException> exit() {
        return exit;
    }

    /** Creates a thread that resolves the host names of peers. */
    ExecutorService newNameLookupPool() {
        return threads.pool("peer-names", 1, NAME_LOOKUP_QUEUE);
    }

    /** Keeps the engine from flushing on close after a fatal error. */
    void abandonOnFatalError(KvEngine engine) {
        toAbandon.set(engine);
    }

    /** Reports the member's removal to the start, and then to the host. */
    void removed() {
        removal.complete(null);
        host.onRemoved().run();
    }
}
