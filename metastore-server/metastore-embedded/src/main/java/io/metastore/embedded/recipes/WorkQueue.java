package io.metastore.embedded.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A durable queue of jobs, which consumers claim oldest first. A job stays in the store until its {@link Claim} completes it, and
 * returns to the queue if the claim is closed or its process dies. So a job can be started twice, but is completed once.
 *
 * <p>Thread-safe. Share one instance among a process's workers: it follows the queue with one watch, keeps the IDs of all jobs
 * in memory, and claims jobs for all waiting workers in one request. It starts that with the first {@link #take} or {@link #poll}.
 */
public final class WorkQueue implements AutoCloseable {
    private static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

    private final MetaStoreClient client;
    private final QueueKeys keys;
    private final Duration ttl;

    // Guarded by this.
    private @Nullable QueueConsumer consumer;
    private boolean closed;

    private WorkQueue(MetaStoreClient client, String prefix, Duration ttl) {
        if (ttl.isNegative() || ttl.isZero()) {
            throw new IllegalArgumentException("the time to live must be positive: " + ttl);
        }
        this.client = client;
        this.keys = new QueueKeys(Recipe.requireName(prefix));
        this.ttl = ttl;
    }

    /** Uses the keys with a prefix, such as {@code "mail/"}. The claims of a crashed process last 10 seconds. Sends no request. */
    public static WorkQueue on(MetaStoreClient client, String prefix) {
        return on(client, prefix, DEFAULT_TTL);
    }

    /** Sets how long the claims of a crashed process last. Those of a live process are renewed, however long a job takes. */
    public static WorkQueue on(MetaStoreClient client, String prefix, Duration ttl) {
        return new WorkQueue(client, prefix, ttl);
    }

    /** Adds a job exactly once, and returns its new ID. */
    public String add(String value) {
        return add(value.getBytes(UTF_8));
    }

    /** Like {@link #add(String)}. */
    public String add(byte[] value) {
        String id = UUID.randomUUID().toString();
        return client.transact(tx -> {
            tx.put(keys.job(id), value);
            return id;
        });
    }

    /**
     * Adds a job together with a transaction's other writes. The transaction must have this queue's namespace.
     *
     * @return false if the queue has a job with this ID, which stays as it is
     */
    public boolean add(Transaction tx, String id, String value) {
        return add(tx, id, value.getBytes(UTF_8));
    }

    /** Like {@link #add(Transaction, String, String)}. */
    public boolean add(Transaction tx, String id, byte[] value) {
        if (tx.get(keys.job(id)).isPresent()) {
            return false;
        }
        tx.put(keys.job(id), value);
        return true;
    }

    /** Counts the jobs that are not completed, including the claimed ones. */
    public long size() {
        return client.count(Query.prefix(keys.job("")));
    }

    /**
     * Waits for a job, also through an outage.
     *
     * @throws RejectedException if the queue or its client is closed, the store is full, or the user lacks a permission
     */
    public Claim take() throws InterruptedException {
        return consumer().take(null).orElseThrow();
    }

    /** Like {@link #take}, but returns empty if no job is free for {@code wait}. It can miss one that was added moments ago. */
    public Optional<Claim> poll(Duration wait) throws InterruptedException {
        return consumer().take(wait);
    }

    private synchronized QueueConsumer consumer() {
        if (closed) {
            throw new RejectedException(Reason.CLOSED, "the queue is closed");
        }
        if (consumer == null || consumer.hasStopped()) {
            consumer = new QueueConsumer(client, keys, ttl);
            consumer.launch();
        }
        return consumer;
    }

    /** Returns all claimed jobs to the queue, and fails the calls that wait for one. Idempotent. */
    @Override
    public void close() {
        QueueConsumer running;
        synchronized (this) {
            closed = true;
            running = consumer;
        }
        if (running != null) {
            running.close();
        }
    }
}
