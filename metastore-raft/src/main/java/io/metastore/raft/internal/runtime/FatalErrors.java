package io.metastore.raft.internal.runtime;

import io.metastore.raft.FatalHandler;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles all fatal errors of a node: the first report reaches the {@link FatalHandler}, all later ones are logged. */
public final class FatalErrors {

    private static final Logger log = LoggerFactory.getLogger(FatalErrors.class);

    private record Failure(String what, Throwable cause) {}

    private final FatalHandler handler;
    private final Runnable onFirst;
    private final AtomicReference<@Nullable Failure> first = new AtomicReference<>();
    private final Object lock = new Object();
    private volatile boolean closing;
    private boolean starting = true;

    public FatalErrors(FatalHandler handler, Runnable onFirst) {
        this.handler = handler;
        this.onFirst = onFirst;
    }

    /** During start-up a failure is thrown to the caller instead of reaching the handler. */
    public void started() {
        Failure early;
        synchronized (lock) {
            starting = false;
            early = first.get();
        }
        if (early != null) {
            handler.fatal(early.what, early.cause);
        }
    }

    /** Treats later failures as a consequence of shutdown. */
    public void closing() {
        closing = true;
    }

    public boolean hasFailed() {
        return first.get() != null;
    }

    /** Null if nothing has failed. */
    public @Nullable Throwable cause() {
        Failure failure = first.get();
        return failure == null ? null : failure.cause;
    }

    public void report(String what, Throwable cause) {
        if (closing) {
            log.debug("failed while closing: {}", what, cause);
            return;
        }
        boolean isFirst;
        boolean shouldNotify;
        synchronized (lock) {
            isFirst = first.compareAndSet(null, new Failure(what, cause));
            shouldNotify = isFirst && !starting;
        }
        if (!isFirst) {
            log.info("failed again: {}: {}", what, String.valueOf(cause));
            return;
        }
        log.error("raft has failed: {}", what, cause);
        onFirst.run();
        if (shouldNotify) {
            handler.fatal(what, cause);
        }
    }
}
