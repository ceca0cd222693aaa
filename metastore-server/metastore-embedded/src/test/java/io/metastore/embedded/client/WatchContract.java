package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.SecretScanner;
import io.metastore.embedded.client.MetaStoreException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

abstract class WatchContract {
    private final BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
    private final Backend backend;
    private final MetaStoreClient client;

    WatchContract(Backend backend) {
        this.backend = backend;
        this.client = backend.client();
    }

    @Test
    void deliversPutsAndDeletesUntilClosed() throws Exception {
        client.put("a/0", "before");
        Watch watch = client.watchPrefix("a/", events::add);
        client.put("b", "outside");
        long revision = client.put("a/1", SecretScanner.VALUE);
        client.delete("a/1");

        assertThat(events.take().current().map(KeyValue::value)).contains(SecretScanner.VALUE);
        assertThat(events.take()).isEqualTo(new WatchEvent("a/1", revision + 1, Optional.empty()));
        watch.close();
        assertThat(watch.whenClosed().isDone()).isTrue();
        client.put("a/2", "after");
        client.watch("b", revision - 1, events::add);
        assertThat(events.take().key()).isEqualTo("b");
    }

    @Test
    void blockedListenerMissesNothingAcrossACrash() throws Exception {
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        client.watch("k", event -> {
            unblocked.join();
            events.add(event);
        });
        List<Long> revisions = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            revisions.add(client.put("k", "v"));
            if (i == 20) {
                backend.restart();
            }
        }
        unblocked.complete(null);
        for (long revision : revisions) {
            assertThat(events.take().revision()).isEqualTo(revision);
        }
    }

    @Test
    void failsIfItsRevisionIsCompacted() {
        long first = client.put("k", "1");
        client.compact(client.put("k", "2"));
        assertRejected(
                Reason.COMPACTED,
                () -> client.watch("k", first, events::add).whenClosed().get());
    }

    @Test
    void failsIfTheListenerThrows() {
        Watch watch = client.watch("k", event -> {
            throw new AssertionError("listener bug");
        });
        client.put("k", "v");
        assertThatThrownBy(watch.whenClosed()::get).hasRootCauseMessage("listener bug");
    }

    @Test
    void resumesWithinAFragmentedRevision() throws Exception {
        List<String> names = IntStream.range(100, 233).mapToObj(i -> "k" + i).toList();
        names.forEach(name -> backend.direct().put(name + "-".repeat(60_000), ""));
        CompletableFuture<Void> restarted = new CompletableFuture<>();
        List<String> seen = new CopyOnWriteArrayList<>();
        client.watchPrefix("k", event -> {
            seen.add(event.key().replace("-", ""));
            restarted.join();
        });
        CompletableFuture<Integer> revisionSize = new CompletableFuture<>();
        client.watchPrefixRevisions("k", 0, revision -> revisionSize.complete(revision.size()));
        client.deletePrefix("k");
        await(() -> !seen.isEmpty());

        backend.restart();
        restarted.complete(null);

        await(() -> seen.size() >= names.size());
        assertThat(seen).isEqualTo(names);
        assertThat(revisionSize.get()).isEqualTo(names.size());
    }

    @Test
    void reportsPreviousVersions() throws Exception {
        BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
        MetaStoreClient app = client.withNamespace("app/");
        app.watchPrefixChanges("", 0, changes::add);
        client.put("outside", "");
        app.put("k", "1");
        long second = app.put("k", "2");
        Optional<KeyValue> last = app.get("k");
        app.delete("k");

        assertThat(changes.take().previous()).isEmpty();
        assertThat(changes.take().previous().map(KeyValue::value)).contains("1");
        assertThat(changes.take()).isEqualTo(new Change("k", second + 1, last, Optional.empty()));
        app.async().watchChanges("k", second + 1, changes::add).get();
        assertThat(changes.take().previous()).isEqualTo(last);
    }

    @Test
    void moreWatchesThanAProxyHasStreamsGetTheirOwnEvents() throws Exception {
        Map<String, String> seen = new ConcurrentHashMap<>();
        List<String> keys = IntStream.range(0, 140).mapToObj(i -> "k" + i).toList();
        long start = client.put("start", "");
        client.watch("k0", start + 1000, events::add);
        keys.stream()
                .map(key -> client.async().watch(key, start + 1, event -> seen.merge(key, event.key(), String::concat)))
                .toList()
                .forEach(CompletableFuture::join);

        keys.stream().map(key -> client.async().put(key, "")).toList().forEach(CompletableFuture::join);

        await(() -> seen.size() == keys.size());
        assertThat(seen).allSatisfy((watched, received) -> assertThat(received).isEqualTo(watched));
        assertThat(events).isEmpty();
    }
}
