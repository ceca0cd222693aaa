package io.metastore.embedded.client;

import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.ModelHistory.Event;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/** A random watch, and the check of its events against the {@link ModelHistory}. */
final class ModelWatch {
    private static final long UNKNOWN = -1;

    private final ModelHistory history;
    private final Queue<Event> seen = new ConcurrentLinkedQueue<>();
    private final boolean forbidden;
    private final boolean isPrefix;
    private final String whole;
    private final long from;
    private final CompletableFuture<Watch> watch;
    /** The first write that started after the watch was open. */
    private volatile int firstWrite = Integer.MAX_VALUE;

    private volatile Throwable failure;
    private boolean closed;

    ModelWatch(Random random, MetaStoreClient client, ModelHistory history, Runnable listenerDelay) {
        this.history = history;
        forbidden = random.nextInt(20) == 0;
        isPrefix = random.nextInt(3) == 0;
        String space = forbidden ? "z/" : ModelHistory.SPACES.get(random.nextInt(ModelHistory.SPACES.size()));
        String key =
                isPrefix && random.nextBoolean() ? "" : random.nextInt(3) + "/" + (isPrefix ? "" : random.nextInt(30));
        whole = space + key;
        long now = history.committed;
        long[] starts = {now + 1, now + 50, now - 100, history.compacted};
        from = random.nextInt(3) == 0 ? 0 : Math.max(1, starts[random.nextInt(starts.length)]);
        boolean wantsPrevious = random.nextBoolean();
        Consumer<Change> changes = change -> {
            long absent = !wantsPrevious || change.revision() <= history.compacted ? UNKNOWN : 0;
            seen.add(new Event(
                    change.revision(),
                    space + change.key(),
                    change.current()
                            .map(entry -> ModelHistory.hash(entry.valueBytes()))
                            .orElse(0),
                    change.previous().map(KeyValue::modRevision).orElse(absent)));
            listenerDelay.run();
        };
        Consumer<WatchEvent> events =
                event -> changes.accept(new Change(event.key(), event.revision(), Optional.empty(), event.current()));
        AsyncMetaStoreClient view =
                client.withNamespace(space).withTimeout(Duration.ofMinutes(2)).async();
        if (wantsPrevious) {
            watch = isPrefix ? view.watchPrefixChanges(key, from, changes) : view.watchChanges(key, from, changes);
        } else {
            watch = isPrefix ? view.watchPrefix(key, from, events) : view.watch(key, from, events);
        }
        watch.thenCompose(opened -> {
                    firstWrite = history.startedWrites;
                    return opened.whenClosed();
                })
                .whenComplete((done, thrown) -> failure = thrown == null ? null : thrown.getCause());
    }

    boolean hasFailed() {
        return failure != null;
    }

    int eventCount() {
        return seen.size();
    }

    void close() {
        closed = true;
        watch.cancel(false);
        watch.thenAccept(Watch::close);
    }

    /** Call after the writer has stopped. An open watch that is still catching up also has a problem. */
    Optional<String> problem() {
        return Optional.ofNullable(check()).map(text -> "watch " + whole + " from " + from + ": " + text);
    }

    private String check() {
        Throwable failed = failure;
        List<Event> got = List.copyOf(seen);
        long firstSeen = got.isEmpty() ? Long.MAX_VALUE : got.get(0).revision();
        List<Event> wanted = history.events(
                from != 0 ? from : Math.min(history.revisionOf(firstWrite), firstSeen),
                isPrefix ? key -> key.startsWith(whole) : whole::equals);
        for (int i = 0; i < got.size(); i++) {
            Event want = i < wanted.size() ? wanted.get(i) : null;
            if (want == null || !matches(got.get(i), want)) {
                return "event " + i + " is " + got.get(i) + ", not " + want;
            }
        }
        if (closed) {
            return null;
        }
        if (failed != null || forbidden) {
            long position = got.isEmpty() ? from : got.get(got.size() - 1).revision();
            Reason allowed = forbidden ? Reason.PERMISSION_DENIED : Reason.COMPACTED;
            boolean isExcused = failed instanceof MetaStoreException known
                    && known.reason() == allowed
                    && (forbidden || position < history.compacted);
            return isExcused ? null : "failure " + failed;
        }
        if (got.size() < wanted.size()) {
            return "silent before " + wanted.get(got.size());
        }
        return watch.isDone()
                        && !watch.isCompletedExceptionally()
                        && watch.join().isCurrent()
                ? null
                : "not current";
    }

    private static boolean matches(Event got, Event want) {
        return got.equals(
                got.previous() == UNKNOWN ? new Event(want.revision(), want.key(), want.value(), UNKNOWN) : want);
    }
}
