package io.metastore.embedded.internal.watches;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.Change;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.watches.ResumingWatch.Payload;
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
                Payload.VALUES,
                event -> listener.accept(kv.namespace().event(event)));
    }

    public CompletableFuture<Watch> openChanges(Keys keys, long fromRevision, Consumer<Change> listener) {
        requireNonNull(listener, "listener");
        return start(
                keys,
                fromRevision,
                Payload.WITH_PREVIOUS,
                event -> listener.accept(kv.namespace().change(event)));
    }

    public CompletableFuture<Watch> openRevisions(Keys keys, long fromRevision, Consumer<List<WatchEvent>> listener) {
        return start(keys, fromRevision, Payload.VALUES, new ResumingWatch.WholeRevisions(kv.namespace(), listener));
    }

    /** Like {@link #openRevisions}, but the member may leave out large values. */
    public CompletableFuture<Watch> openRecords(Keys keys, long fromRevision, Consumer<List<WatchEvent>> listener) {
        return start(
                keys, fromRevision, Payload.SMALL_VALUES, new ResumingWatch.WholeRevisions(kv.namespace(), listener));
    }

    private CompletableFuture<Watch> start(
            Keys keys, long fromRevision, Payload payload, ResumingWatch.Listener listener) {
        return new ResumingWatch(
                        kv.rpc(),
                        groups,
                        keys,
                        fromRevision,
                        payload,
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
                Payload.VALUES,
                kv.rpc().runtime()::runStep,
                event -> listener.accept(kv.namespace().event(event)));
        return watch.start().thenApply(registered -> watch);
    }
}
