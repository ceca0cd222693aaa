package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import io.metastore.api.LockQueue;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.WatchEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Follows the leader of an election. It can skip a short term, but never reports a candidate that did not lead. During an
 * outage it keeps the last known leader.
 */
public final class LeaderObserver extends Recipe {
    /** A leader's published value and the fencing token of its term. */
    public record Leader(String value, long fencingToken) {}

    private final AsyncMetaStoreClient client;
    private final String prefix;
    private final Consumer<Optional<Leader>> listener;
    private volatile Optional<Leader> leader = Optional.empty();
    private boolean reported;

    private LeaderObserver(MetaStoreClient client, String election, Consumer<Optional<Leader>> listener) {
        super(client, requireName(election));
        this.client = client.async();
        this.prefix = election + "/";
        this.listener = requireNonNull(listener, "listener");
    }

    /** Starts in the background. The listener receives the current leader and then each change; empty means no candidate. */
    public static LeaderObserver start(MetaStoreClient client, String election, Consumer<Optional<Leader>> listener) {
        LeaderObserver observer = new LeaderObserver(client, election, listener);
        observer.launch();
        return observer;
    }

    /** Returns the last known leader. Sends no request. */
    public Optional<Leader> leader() {
        return leader;
    }

    @Override
    void runOnce() {
        List<KeyValue> candidates = new ArrayList<>();
        long next = scan(client, Query.prefix(prefix), entry -> {
                    if (isCandidate(entry)) {
                        candidates.add(entry);
                    }
                })
                + 1;
        Optional<KeyValue> oldest = candidates.stream().min(Comparator.comparingLong(KeyValue::createRevision));
        Optional<Leader> found = oldest.map(entry -> new Leader(entry.value(), entry.createRevision()));
        if (!reported || !found.equals(leader)) {
            reported = true;
            leader = found;
            callListener(() -> listener.accept(found));
        }
        markReady();
        CompletableFuture<WatchEvent> changed = new CompletableFuture<>();
        // The watch has the keys of the scan, so the client notices if the cluster was replaced in between.
        awaitSignal(
                client.watchPrefix(prefix, next, event -> {
                    if (oldest.isEmpty()
                            ? event.current().filter(this::isCandidate).isPresent()
                            : oldest.get().key().equals(event.key())) {
                        changed.complete(event);
                    }
                }),
                changed);
    }

    private boolean isCandidate(KeyValue entry) {
        return LockQueue.isWaiter(entry.key().substring(prefix.length()), entry.leaseId());
    }
}
