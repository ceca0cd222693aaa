package io.metastore.embedded.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.QueueFullException;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.queue.JobState;
import io.metastore.embedded.internal.queue.QueueKeys;
import io.metastore.embedded.internal.transactions.FunctionScope;
import io.metastore.embedded.internal.transactions.Transactions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A durable queue of jobs, which consumers claim oldest first. A job stays in the store until its {@link Claim} completes it, and
 * returns to the queue if the claim is closed or its process dies. So a job can be started twice, but is completed once.
 *
 * <p>Thread-safe. Share one instance in a process: it follows the queue with one watch, keeps the IDs of all jobs in memory, and
 * claims jobs for all waiting workers in one request. It starts that with the first {@link #consume}, {@link #take} or {@link #poll}.
 */
public final class WorkQueue implements AutoCloseable {
    private static final Duration DEFAULT_TTL = Duration.ofSeconds(10);

    private static final int DEFAULT_ATTEMPTS = 10;

    final QueueKeys keys;
    final DeadLetters letters;
    final QueueMeters meters;
    final MetaStoreClient client;
    final MetaStoreClient unwrapped;
    final Duration ttl;

    /** Written under this. */
    private volatile @Nullable QueueConsumer consumer;

    // Guarded by this.
    private final List<Workers> pools = new ArrayList<>();
    private boolean closed;

    private WorkQueue(MetaStoreClient client, MetaStoreClient unwrapped, QueueKeys keys, Duration ttl) {
        if (ttl.isNegative() || ttl.isZero()) {
            throw new IllegalArgumentException("the time to live must be positive: " + ttl);
        }
        this.client = client;
        this.unwrapped = unwrapped;
        this.keys = keys;
        this.meters = new QueueMeters(Clients.sessionOf(unwrapped), keys.prefix());
        this.letters = new DeadLetters(client, keys);
        this.ttl = ttl;
    }

    /** Uses the keys with a prefix, such as {@code "mail/"}. The claims of a crashed process last 10 seconds. Sends no request. */
    public static WorkQueue on(MetaStoreClient client, String prefix) {
        return on(client, prefix, DEFAULT_TTL);
    }

    /** Sets how long the claims of a crashed process last. Those of a live process are renewed, however long a job takes. */
    public static WorkQueue on(MetaStoreClient client, String prefix, Duration ttl) {
        return new WorkQueue(client, Clients.unwrap(client), new QueueKeys(Recipe.requireName(prefix)), ttl);
    }

    /**
     * Adds a job exactly once, and returns its new ID.
     *
     * @throws QueueFullException if the store is nearly full
     * @throws RejectedException if the job is too large to become a dead letter, which takes about 5 KiB more than its value
     */
    public String add(String value) {
        return add(value.getBytes(UTF_8));
    }

    /** Like {@link #add(String)}. */
    public String add(byte[] value) {
        return add(value, Duration.ZERO);
    }

    /** Adds a job that is due after a delay. Clocks that differ make it early or late by their difference. */
    public String add(String value, Duration delay) {
        return add(value.getBytes(UTF_8), delay);
    }

    /** Like {@link #add(String, Duration)}. */
    public String add(byte[] value, Duration delay) {
        FunctionScope.requireOutside("WorkQueue.add", "queue.add(tx, id, value)");
        String id = UUID.randomUUID().toString();
        return client.transact(tx -> {
            put(tx, id, value, delay);
            return id;
        });
    }

    /**
     * Adds a job together with a transaction's other writes. The transaction fails with {@link QueueFullException} if the store is
     * nearly full, unless it completes a job. An ID loses the suffix {@code ~letter~NUMBER}, which is reserved for dead letters.
     *
     * @return false if the queue has a job with this ID, also a running one. That job stays as it is, and this value is dropped.
     * @throws IllegalArgumentException if the transaction has another namespace than this queue
     */
    public boolean add(Transaction tx, String id, String value) {
        return add(tx, id, value.getBytes(UTF_8));
    }

    /** Like {@link #add(Transaction, String, String)}. */
    public boolean add(Transaction tx, String id, byte[] value) {
        return add(tx, id, value, Duration.ZERO);
    }

    /** Like {@link #add(Transaction, String, String)}, for a job that is due after a delay. */
    public boolean add(Transaction tx, String id, String value, Duration delay) {
        return add(tx, id, value.getBytes(UTF_8), delay);
    }

    /** Like {@link #add(Transaction, String, String, Duration)}. */
    public boolean add(Transaction tx, String id, byte[] value, Duration delay) {
        Transactions.requireNamespace(Clients.sessionOf(unwrapped).kv().namespace(), tx, "the queue " + keys.prefix());
        // A job that repairs a dead letter keeps the idempotency key of the letter's job.
        String jobId = keys.mayHoldDeadLetters() ? id : QueueKeys.jobIdOf(id);
        if (tx.get(keys.job(jobId)).isPresent()) {
            Transactions.markDropsJob(tx);
            return false;
        }
        put(tx, jobId, value, delay);
        return true;
    }

    private void put(Transaction tx, String id, byte[] value, Duration delay) {
        tx.put(keys.job(id), value);
        if (delay.compareTo(Duration.ZERO) > 0) {
            tx.put(keys.state(id), JobState.delayedBy(delay).format());
        }
        letters.requireRoomToMove(tx, id, value);
        Transactions.markAddsJob(tx);
    }

    /** Like {@link #consume(int, int, Workers.Handler)}, with 10 attempts, which take about 12 minutes. */
    public Workers consume(int workers, Workers.Handler handler) {
        return consume(workers, DEFAULT_ATTEMPTS, handler);
    }

    /**
     * Runs jobs on new threads until they are closed. A job whose handler throws is {@linkplain Claim#close tried again later}. After its
     * last attempt, it moves to the {@link #deadLetters}.
     */
    public synchronized Workers consume(int workers, int attempts, Workers.Handler handler) {
        if (workers < 0 || attempts < 1) {
            throw new IllegalArgumentException(
                    "a pool needs 0 or more workers and 1 or more attempts: " + workers + " and " + attempts);
        }
        requireNonNull(handler, "handler");
        var _ = consumer();
        Workers started = new Workers(this, attempts, handler);
        pools.add(started);
        started.resize(workers);
        return started;
    }

    synchronized void forget(Workers stopped) {
        pools.remove(stopped);
    }

    /** Opens the queue of the jobs that have used up their attempts, at this prefix and {@code dead/}. The caller must close it. */
    public WorkQueue deadLetters() {
        return new WorkQueue(client, unwrapped, keys.deadLetters(), ttl);
    }

    /** Lists the dead letters of one revision, in the order of their IDs. The stream reads them in pages, and needs no closing. */
    public Stream<DeadLetter> listDeadLetters() {
        return letters.list();
    }

    /**
     * Moves a dead letter to the end of this queue, as a job with its first ID and without attempts.
     *
     * @return false if there is no letter with this ID
     * @throws RejectedException with the reason {@code CONDITION_FAILED} if the queue has a job with that job's ID. Both stay as they are.
     */
    public boolean replay(String id) {
        return letters.replay(requireNonNull(id, "id"));
    }

    /**
     * Deletes a job or, on the {@link #deadLetters}, a letter. A running handler continues, but cannot complete the job.
     *
     * @return false if there is none with this ID
     */
    public boolean remove(String id) {
        String key = keys.job(requireNonNull(id, "id"));
        return client.transact(tx -> {
            boolean exists = tx.get(key).isPresent();
            if (exists) {
                delete(tx, id);
            }
            return exists;
        });
    }

    /** Leaves the claim, so that a new job with this ID cannot run beside the old one. */
    void delete(Transaction tx, String id) {
        tx.delete(keys.job(id));
        tx.delete(keys.state(id));
        if (keys.mayHoldDeadLetters()) {
            tx.delete(keys.error(id));
        }
    }

    /** Counts the jobs that are not completed, including the claimed and the delayed ones. */
    public long size() {
        return client.count(Query.prefix(keys.job("")));
    }

    /**
     * Waits for a job, also through an outage. Unlike {@link #consume}, this sets no limit to its attempts.
     *
     * @throws RejectedException if the queue or its client is closed, the store is too full for a claim, or the user lacks a permission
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
        QueueConsumer current = consumer;
        if (current == null || current.hasStopped()) {
            boolean isFirst = current == null;
            current = new QueueConsumer(this);
            consumer = current;
            current.launch();
            if (isFirst) {
                meters.publish(() -> requireNonNull(consumer));
            }
        }
        return current;
    }

    /**
     * Stops claiming jobs, fails the calls that wait for one, and {@linkplain Workers#close closes the workers} of {@link #consume}. A job
     * from {@link #take} stays claimed until it is completed or closed, or the client is closed. Idempotent.
     */
    @Override
    public void close() {
        List<Workers> running;
        synchronized (this) {
            closed = true;
            running = List.copyOf(pools);
            meters.remove();
        }
        running.forEach(Workers::stop);
        QueueConsumer current = consumer;
        if (current != null) {
            current.close();
        }
        running.forEach(Workers::close);
    }
}
