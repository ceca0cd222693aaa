package io.metastore.storage.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.WriteTxn;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;

/** A watch hub on a real store. The test thread applies the writes. */
final class StoreHub implements AutoCloseable {
    final MvccStore store;
    final List<Throwable> fatal = new CopyOnWriteArrayList<>();
    final WatchHub hub;

    StoreHub(WatchConfig config, Executor catchUp) {
        this(MvccConfig.DEFAULT, config, catchUp);
    }

    StoreHub(MvccConfig storeConfig, WatchConfig config, Executor catchUp) {
        store = MvccStore.open(new MemoryEngine(), storeConfig);
        store.compactor().start();
        hub = new WatchHub(WatchHistory.of(store), config, catchUp, fatal::add);
    }

    /** Publishes one transaction, such as {@code "put a 1, del b"}. */
    List<Change> write(String operations) {
        List<Change> changes = writeWithoutNotifying(operations);
        hub.published(store.currentRevision(), changes);
        return changes;
    }

    /** Writes to the store without notifying the hub, like a snapshot install. */
    List<Change> writeWithoutNotifying(String operations) {
        WriteTxn writer = store.writer();
        writer.begin();
        for (String operation : operations.split(", ", -1)) {
            String[] words = operation.split(" ", -1);
            if (words[0].equals("put")) {
                writer.put(Key.of(words[1]), ByteString.copyFromUtf8(words[2]), 0);
            } else {
                writer.deleteRange(KeyRange.ofKey(Key.of(words[1])), null);
            }
        }
        writer.end();
        return writer.commit();
    }

    /** Compacts, and runs the physical compaction. */
    void compact(long revision) {
        WriteTxn writer = store.writer();
        writer.begin();
        writer.compact(revision);
        writer.end();
        writer.commit();
        hub.compacted(revision);
        store.compactor().erased(revision).join();
    }

    @Override
    public void close() {
        hub.close();
        store.close();
    }

    void assertHealthy() {
        assertThat(fatal).isEmpty();
    }
}
