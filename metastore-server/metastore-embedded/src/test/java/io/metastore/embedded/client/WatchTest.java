package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

@MetaStoreTest
class WatchTest {
    private final BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();

    @Test
    void deliversPutsAndDeletesUntilClosed(MetaStoreClient client) throws Exception {
        client.put("a/0", "before");
        Watch watch = client.watchPrefix("a/", events::add);
        client.put("b", "outside");
        long revision = client.put("a/1", "v");
        client.delete("a/1");

        assertThat(events.take().current().map(KeyValue::value)).contains("v");
        assertThat(events.take()).isEqualTo(new WatchEvent("a/1", revision + 1, Optional.empty()));
        watch.close();
        watch.whenClosed().get();
        client.put("a/2", "after");
        client.watch("b", revision - 1, events::add);
        assertThat(events.take().key()).isEqualTo("b");
    }

    @Test
    void blockedListenerMissesNothingAcrossACrash(TestCluster cluster, MetaStoreClient client) throws Exception {
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        client.watch("k", event -> {
            unblocked.join();
            events.add(event);
        });
        List<Long> revisions = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            revisions.add(client.put("k", "v"));
            if (i == 20) {
                TestMember member = cluster.leader();
                member.kill();
                member.restart();
            }
        }
        unblocked.complete(null);
        for (long revision : revisions) {
            assertThat(events.take().revision()).isEqualTo(revision);
        }
    }

    @Test
    void failsIfItsRevisionIsCompacted(TestCluster cluster, MetaStoreClient client) {
        long first = client.put("k", "1");
        assertThat(client.put("k", "2")).isEqualTo(cluster.compact()).isEqualTo(cluster.compact());
        assertRejected(
                Reason.COMPACTED,
                () -> client.watch("k", first, events::add).whenClosed().get());
    }

    @Test
    void failsIfTheListenerThrows(MetaStoreClient client) {
        Watch watch = client.watch("k", event -> {
            throw new AssertionError("listener bug");
        });
        client.put("k", "v");
        assertThatThrownBy(watch.whenClosed()::get).hasRootCauseMessage("listener bug");
    }
}
