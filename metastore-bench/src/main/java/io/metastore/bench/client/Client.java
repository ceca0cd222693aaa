package io.metastore.bench.client;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Blocking calls on one connection. Thread-safe. A failed call throws an unchecked exception. */
public interface Client extends AutoCloseable {
    /** Longer than etcd's request timeout, so that the server's own error arrives first. */
    Duration TIMEOUT = Duration.ofSeconds(30);

    /** The client libraries. */
    enum Kind {
        GRPC,
        JETCD;

        public Client connect(Connection connection, int member) {
            return switch (this) {
                case GRPC -> new StubClient(connection, member);
                case JETCD -> new JetcdClient(connection, member);
            };
        }
    }

    /** A key and its value, as the server returned them. */
    record Entry(String key, String value) {}

    /** Receives the events of one watch, one at a time. */
    interface Listener {
        void onPut(long revision, Entry entry);

        void onFailure(Throwable cause);
    }

    /** Returns the new revision. */
    long put(String key, String value);

    /** A linearizable read. */
    @Nullable
    Entry get(String key);

    void delete(String key);

    /** Reads the first keys with the prefix, and their values. */
    List<Entry> range(String prefix, int limit);

    /** Runs a transaction that puts the key if it is absent, and otherwise reads it. Returns whether it was absent. */
    boolean create(String key, String value);

    /** Returns once the server has removed the older revisions. */
    void compact(long revision);

    /** Watches all keys with the prefix until the client closes. Returns once the server has created the watch. */
    void watch(String prefix, Listener listener);

    @Override
    void close();
}
