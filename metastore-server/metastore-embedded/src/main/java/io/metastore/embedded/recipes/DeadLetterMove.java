package io.metastore.embedded.recipes;

import com.google.common.base.Ascii;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Txn;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;

/** Moves a job to the dead letters. One request writes the letter and its error and deletes the job, so no failure leaves a part. */
record DeadLetterMove(MetaStoreClient client, QueueKeys keys, Claim job, String error) {
    private static final int MAX_ERROR_CHARS = 1000;

    /** Returns whether the job has moved. A lost claim, or a change of the job by another client, can prevent that. */
    boolean run() {
        QueueKeys dead = keys.deadLetters();
        try {
            return job.complete(tx -> {
                String id = freeId(letter -> tx.get(letter).isPresent());
                tx.put(dead.job(id), job.valueBytes());
                tx.put(dead.error(id), shortError(MAX_ERROR_CHARS));
            });
        } catch (RejectedException rejected) {
            if (rejected.reason() != Reason.INVALID_REQUEST) {
                throw rejected;
            }
        }
        // The value leaves little room in a request, and only the server knows the limit.
        String freeId = freeId(this::exists);
        for (int errorChars = MAX_ERROR_CHARS; ; errorChars /= 4) {
            // The last try has no room to check that its ID is still free, so it takes one that no other letter has.
            String id = errorChars > 0
                    ? freeId
                    : job.id() + "-"
                            + Long.toHexString(ThreadLocalRandom.current().nextLong());
            try {
                // The response can be that of a second copy of the request.
                return client.commit(smallMove(id, errorChars)).succeeded() || exists(dead.job(id));
            } catch (RejectedException rejected) {
                if (rejected.reason() != Reason.INVALID_REQUEST || errorChars == 0) {
                    throw rejected;
                }
            }
        }
    }

    /**
     * Leaves the claim's key to {@link Claim#close}, and the state to the consumers, which delete one that has no job. Without an
     * error, it keeps only the condition that makes it apply once, so that the largest jobs fit.
     */
    private Txn smallMove(String id, int errorChars) {
        QueueKeys dead = keys.deadLetters();
        List<Condition> conditions = new ArrayList<>(List.of(job.jobIsUnchanged()));
        List<Op> writes =
                new ArrayList<>(List.of(Op.put(dead.job(id), job.valueBytes()), Op.delete(keys.job(job.id()))));
        if (errorChars > 0) {
            conditions.addAll(List.of(job.guard(), Condition.absent(dead.job(id))));
            writes.add(Op.put(dead.error(id), shortError(errorChars)));
        }
        if (keys.holdsDeadLetters()) {
            writes.add(Op.delete(keys.error(job.id())));
        }
        return new Txn(conditions, writes, List.of());
    }

    private String shortError(int chars) {
        return Ascii.truncate(error, chars, "...");
    }

    /** The letter has the job's ID, unless an earlier letter has that. */
    private String freeId(Predicate<String> exists) {
        String id = job.id();
        while (exists.test(keys.deadLetters().job(id))) {
            id += "-" + job.fencingToken();
        }
        return id;
    }

    private boolean exists(String key) {
        return client.count(Query.key(key)) > 0;
    }
}
