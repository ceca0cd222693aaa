package io.metastore.bench.client;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Collects the events of a {@link Request.Replay} into one response. */
public final class ReplayListener implements WatchListener {
    private final CompletableFuture<Response> result = new CompletableFuture<>();
    private final Response response = new Response();
    private final ResponseCheck check;
    private final int events;

    public ReplayListener(Request.Replay replay, ResponseCheck check) {
        this.events = replay.events();
        this.check = check;
    }

    /** Completes on the thread that delivers the last event or the failure. */
    public CompletableFuture<Response> result() {
        return result;
    }

    @Override
    public void onEvent(int watcher, boolean put, KeyValueView kv, @Nullable KeyValueView previous, long nowNanos) {
        if (result.isDone()) {
            return;
        }
        if (previous != null) {
            check.onKeyValue(previous);
        }
        check.onKeyValue(kv);
        response.count++;
    }

    @Override
    public void onBatchEnd(int bytes) {
        response.bytes += bytes;
        if (response.count >= events) {
            result.complete(response);
        }
    }

    @Override
    public void onFailure(String message) {
        result.completeExceptionally(new IllegalStateException(message));
    }
}
