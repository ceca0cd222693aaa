package io.metastore.embedded.internal.watches;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.Change;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.keys.KvCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The watch streams of one login, as one namespace and timeout use them. */
public record Watches(KvCalls kv, WatchGroups groups) {
    /** Completes when the member has registered the watch. */
    public CompletableFuture<Watch> open(Keys keys, long fromRevision, Consumer<WatchEvent> listener) {
        requireNonNull(listener, "listener");
        return start(
                keys,
                fromRevision,
                false,
                event -> listener.accept(kv.namespace().event(event)));
    }

    public CompletableFuture<Watch> openChanges(Keys keys, long fromRevision, Consumer<Change> listener) {
        requireNonNull(listener, "listener");
        return start(
                keys,
                fromRevision,
                true,
                event -> listener.accept(kv.namespace().change(event)));
    }

    public CompletableFuture<Watch> openRevisions(Keys keys, long fromRevision, Consumer<List<WatchEvent>> listener) {
        return start(keys, fromRevision, false, new ResumingWatch.WholeRevisions(kv.namespace(), listener));
    }

    private CompletableFuture<Watch> start(
            Keys keys, long fromRevision, boolean wantsPrevious, ResumingWatch.Listener listener) {
        return new ResumingWatch(
                        kv.rpc(),
                        groups,
                        keys,
                        fromRevision,
                        wantsPrevious,
                        kv.rpc().runtime().watchListeners(),
                        listener)
                .start();
    }

    /** Opens a watch of the library itself, whose listener must not block. It needs no thread of the application's listeners. */
    public CompletableFuture<ResumingWatch> openInternal(Keys keys, long fromRevision, Consumer<WatchEvent> listener) {
        ResumingWatch watch = new ResumingWatch(
                kv.rpc(),
                groups,
                keys,
                fromRevision,
                false,
                kv.rpc().runtime()::runStep,
                event -> listener.accept(kv.namespace().event(event)));
        return watch.start().thenApply(registered -> watch);
    }
}
