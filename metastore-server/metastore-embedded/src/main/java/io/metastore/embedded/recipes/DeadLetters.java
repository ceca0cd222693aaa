package io.metastore.embedded.recipes;

import com.google.common.base.Ascii;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Scan;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.internal.keys.StoredKeyValue;
import io.metastore.embedded.internal.queue.QueueKeys;
import io.metastore.embedded.internal.transactions.Transactions;
import io.metastore.embedded.recipes.QueueMeters.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** Moves the jobs of a queue to its dead letters and back. Each move is one transaction, so no failure leaves a part. */
record DeadLetters(MetaStoreClient client, QueueKeys keys) {
    private static final int MAX_ERROR_CHARS = 1000;

    /** The request that moves a job has at most so many keys with its ID. */
    private static final int KEYS_OF_A_MOVE = 10;

    /** Holds an error of three bytes per character, and the request's framing. */
    private static final int OTHER_BYTES_OF_A_MOVE = 4096;

    private static final int PAGE_SIZE = 100;

    /** Makes the server refuse the transaction that adds this job, if it would refuse the job's move. */
    void requireRoomToMove(Transaction tx, String id, byte[] value) {
        Transactions.requireRoom(tx, keys.job(id), KEYS_OF_A_MOVE, (long) value.length + OTHER_BYTES_OF_A_MOVE);
    }

    /** Returns whether the job has moved. A lost claim, or a change of the job by another client, prevents that. */
    boolean add(Claim job, String error) {
        QueueKeys dead = keys.deadLetters();
        return job.complete(Outcome.DEAD_LETTER, tx -> {
            String id = job.id();
            long number = job.fencingToken();
            while (!QueueKeys.jobIdOf(id).equals(job.id())
                    || tx.get(dead.job(id)).isPresent()) {
                id = QueueKeys.letterId(job.id(), number++);
            }
            tx.put(dead.job(id), job.valueBytes());
            tx.put(dead.error(id), Ascii.truncate(error, MAX_ERROR_CHARS, "..."));
        });
    }

    Stream<DeadLetter> list() {
        Scan letters = client.scan(keys.deadLetters().job(""), PAGE_SIZE);
        return letters.stream()
                .filter(letter -> StoredKeyValue.nameIfNotText(letter).isEmpty())
                .gather(Gatherers.windowFixed(PAGE_SIZE))
                .flatMap(page -> withErrors(page, letters.revision()));
    }

    private Stream<DeadLetter> withErrors(List<KeyValue> page, long revision) {
        QueueKeys dead = keys.deadLetters();
        Map<String, String> errors = new HashMap<>();
        client.read(Query.range(dead.error(idOf(page.getFirst())), dead.error(idOf(page.getLast())) + "\0")
                        .atRevision(revision))
                .forEach(error -> errors.put(error.key(), error.value()));
        return page.stream()
                .map(letter -> new DeadLetter(idOf(letter), letter, errors.getOrDefault(dead.error(idOf(letter)), "")));
    }

    private String idOf(KeyValue letter) {
        return letter.key().substring(keys.deadLetters().job("").length());
    }

    /** See {@link WorkQueue#replay}. */
    boolean replay(String id) {
        QueueKeys dead = keys.deadLetters();
        String job = keys.job(QueueKeys.jobIdOf(id));
        return client.transact(tx -> {
            Optional<KeyValue> letter = tx.get(dead.job(id));
            if (letter.isEmpty()) {
                return false;
            }
            if (tx.get(job).isPresent()) {
                throw new RejectedException(
                        Reason.CONDITION_FAILED,
                        "cannot replay the dead letter " + id + " while the queue has a job with its ID");
            }
            tx.put(job, letter.get().valueBytes());
            tx.delete(dead.job(id));
            tx.delete(dead.error(id));
            tx.delete(dead.state(id));
            return true;
        });
    }
}
