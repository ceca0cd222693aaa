package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.common.collect.Lists;
import io.metastore.embedded.Checks;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.Claim;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.recipes.DeadLetter;
import io.metastore.embedded.recipes.WorkQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

abstract class QueueContract {
    private static final Duration LONG = Duration.ofHours(1);

    private final Backend backend;
    private final MetaStoreClient client;

    QueueContract(Backend backend) {
        this.backend = backend;
        this.client = backend.client();
    }

    @Test
    void jobReturnsUntilAClaimCompletesIt() throws Exception {
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG);
                WorkQueue other = WorkQueue.on(client, "q/", LONG)) {
            assertThat(queue.poll(Duration.ZERO)).isEmpty();
            String id = queue.add("first");
            assertThat(client.<Boolean>transact(tx -> queue.add(tx, "0", "second")))
                    .isTrue();
            assertThat(client.<Boolean>transact(tx -> queue.add(tx, "0", "again")))
                    .isFalse();

            Claim crashed = queue.take();
            assertThat(crashed.id()).isEqualTo(id);
            other.take().close();
            Claim second = other.take();
            assertThat(second).extracting(Claim::value, Claim::attempt).containsExactly("second", 2);
            long lease = client.get("q/claims/" + id).orElseThrow().leaseId();
            Checks.post(backend.endpoint(), "lease/revoke", "{'ID':'" + lease + "'}");
            Claim successor = other.take();

            assertThat(successor).extracting(Claim::value, Claim::attempt).containsExactly("first", 2);
            assertThat(crashed.complete(Op.put("result", "stale"))).isFalse();
            crashed.close();
            assertThat(successor.complete(Op.put("result", "fresh"))).isTrue();
            assertThat(successor.complete(Op.put("result", "twice"))).isFalse();
            assertThat(second.complete()).isTrue();
            queue.add("third");
            assertThat(queue.take().complete()).as("with a new lease").isTrue();
            assertThat(queue.size()).isZero();
        }
        await(() -> client.count(Query.prefix("q/")) == 0);
        assertThat(client.get("result").orElseThrow().value()).isEqualTo("fresh");
    }

    @Test
    void failingJobLetsOthersPassAndBecomesADeadLetter() throws Exception {
        List<String> runs = new CopyOnWriteArrayList<>();
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG);
                WorkQueue dead = queue.deadLetters()) {
            String bad = queue.add("bad");
            queue.add("good");
            queue.consume(1, 3, job -> {
                runs.add(job.value() + job.attempt());
                if (job.value().equals("bad")) {
                    throw new AssertionError("card declined");
                }
            });

            try (Claim letter = dead.take()) {
                assertThat(runs).containsExactly("bad1", "good1", "bad2", "bad3");
                assertThat(letter).extracting(Claim::id, Claim::value).containsExactly(bad, "bad");
                assertThat(letter.error()).contains("java.lang.AssertionError: card declined");
                assertThat(letter.complete(tx -> queue.add(tx, letter.id(), "repaired")))
                        .isTrue();
            }
            await(() -> queue.size() == 0);
            assertThat(runs).endsWith("repaired1");
        }
        await(() -> client.count(Query.prefix("q/")) == 0);
    }

    @Test
    void jobWhoseLastAttemptCrashedDoesNotRunAgainOrReplaceAnotherLetter() throws Exception {
        client.put("q/dead/jobs/1", "earlier");
        client.commit(Txn.of(Op.put("q/jobs/1", "fatal"), Op.put("q/state/1", "10 0")));
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            queue.consume(1, job -> client.put("ran", ""));
            await(() -> queue.size() == 0);
        }

        assertThat(client.get("ran")).isEmpty();
        assertThat(client.scan("q/dead/jobs/")).extracting(KeyValue::value).containsExactly("earlier", "fatal");
    }

    @Test
    void deadLettersAreListedWithTheirErrorsAndReplayedById() throws Exception {
        List<String> ids = IntStream.range(100, 250).mapToObj(Integer::toString).toList();
        for (List<String> some : Lists.partition(ids, 50)) {
            client.transact(tx -> {
                some.forEach(id -> tx.put("q/dead/jobs/" + id, "value" + id));
                some.forEach(id -> tx.put("q/dead/errors/" + id, "error" + id));
                return null;
            });
        }
        client.put("q/dead/jobs/without-error", "");
        Checks.putBytes(backend.endpoint(), "q/dead/jobs/\u0080");
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            List<DeadLetter> letters = queue.listDeadLetters().toList();
            assertThat(letters.getLast().error()).isEmpty();
            assertThat(letters.subList(0, letters.size() - 1))
                    .allMatch(letter -> letter.value().equals("value" + letter.id())
                            && letter.error().equals("error" + letter.id()))
                    .extracting(DeadLetter::id)
                    .isEqualTo(ids);

            assertThat(queue.replay("100")).isTrue();

            assertThat(queue.replay("100")).isFalse();
            assertThat(client.get("q/dead/errors/100")).isEmpty();
            try (Claim job = queue.take()) {
                assertThat(job)
                        .extracting(Claim::id, Claim::value, Claim::attempt)
                        .containsExactly("100", "value100", 1);
            }
        }
    }

    @Test
    void letterWhoseIdIsTakenStays() throws Exception {
        client.commit(Txn.of(Op.put("q/dead/jobs/1", "January"), Op.put("q/jobs/1", "February")));
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG);
                WorkQueue dead = queue.deadLetters();
                Claim letter = dead.take()) {
            assertRejected(Reason.CONDITION_FAILED, () -> queue.replay("1"));
            assertThat(letter.complete(tx -> queue.add(tx, "1", letter.value())))
                    .isFalse();
            assertThat(queue.listDeadLetters()).extracting(DeadLetter::value).containsExactly("January");

            assertThat(letter.complete(tx -> {
                        if (!queue.add(tx, "1", letter.value())) {
                            queue.add(tx, "2", letter.value());
                        }
                    }))
                    .isTrue();
        }
        assertThat(client.scan("q/jobs/")).extracting(KeyValue::value).containsExactly("February", "January");
    }

    @Test
    void queueWhosePrefixEndsInDeadKeepsOnlyRealLetters() throws Exception {
        client.commit(Txn.of(Op.put("q/jobs/1", "known"), Op.put("undead/jobs/1", "ordinary")));
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG);
                WorkQueue undead = WorkQueue.on(client, "undead/", LONG)) {
            try (Claim job = undead.take()) {
                assertThat(job.complete(tx -> queue.add(tx, "1", job.value()))).isTrue();
            }

            // The queue with the prefix "un" stores a dead letter like this.
            client.commit(Txn.of(Op.put("undead/jobs/2", "letter"), Op.put("undead/errors/2", "failed")));
            try (Claim job = undead.take()) {
                assertThat(job.complete(tx -> queue.add(tx, "1", job.value()))).isFalse();
            }
        }
        assertThat(client.scan("undead/jobs/")).extracting(KeyValue::value).containsExactly("letter");
    }

    @Test
    void largeJobNeedsRoomForItsMoveAlsoAfterAConflict() {
        WorkQueue queue = WorkQueue.on(client, "q/");
        assertRejected(Reason.INVALID_REQUEST, () -> queue.add(new byte[(3 << 19) - 2000]));

        client.transact(tx -> {
            if (tx.get("read").isEmpty()) {
                Checks.elsewhere(() -> client.put("read", ""));
            }
            return queue.add(tx, "1", new byte[100_000]);
        });

        assertThat(queue.size()).isOne();
    }

    @Test
    void transactionOfAnotherNamespaceIsRefused() {
        MetaStoreClient tenant = client.withNamespace("tenant/");
        WorkQueue queue = WorkQueue.on(client, "q/");
        Counter counter = Counter.on(tenant, "n");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> tenant.transact(tx -> queue.add(tx, "1", "")))
                .withMessage("the queue q/ has the namespace \"\", but the transaction has \"tenant/\"");
        assertThatIllegalArgumentException().isThrownBy(() -> client.transact(counter::increment));

        assertThat(client.scan("")).isEmpty();
        assertThat(client.withNamespace("ten").withNamespace("ant/").<Long>transact(counter::increment))
                .isOne();
    }

    @Test
    void delayedJobWaitsUntilItIsDue() throws Exception {
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            String tomorrow = queue.add("tomorrow", Duration.ofDays(1));
            long due = System.currentTimeMillis() + 300;
            queue.add("soon", Duration.ofMillis(300));

            try (Claim job = queue.take()) {
                assertThat(job).extracting(Claim::value, Claim::attempt).containsExactly("soon", 1);
                assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(due);
                job.complete();
            }
            assertThat(queue.poll(Duration.ZERO)).isEmpty();

            client.delete("q/jobs/" + tomorrow);
            await(() -> client.count(Query.prefix("q/state/")) == 0);
        }
    }

    @Test
    void jobThatReplacesARunningOneIsDelivered() throws Exception {
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            client.put("q/jobs/1", "wrong");
            try (Claim running = queue.take()) {
                client.put("q/jobs/1", "corrected");
                assertThat(running.complete()).isFalse();
            }

            try (Claim job = queue.take()) {
                assertThat(job).extracting(Claim::value, Claim::attempt).containsExactly("corrected", 1);
            }
        }
    }

    @Test
    void mirroredClaimAndBinaryIdBlockNoJob() throws Exception {
        Checks.putBytes(backend.endpoint(), "q/jobs/\u0080");
        client.put("q/claims/\uFFFD", "");
        client.put("q/jobs/\uFFFD", "text");
        try (WorkQueue queue = WorkQueue.on(client, "q/", LONG)) {
            Claim first = queue.take();
            assertThat(first.value()).isEqualTo("text");
            Checks.post(backend.endpoint(), "kv/deleterange", "{'key':'" + Checks.base64("q/jobs/\u0080") + "'}");
            first.close();

            assertThat(queue.take().complete()).isTrue();
            assertThat(queue.size()).isZero();
        }
    }

    @Test
    void closedQueueKeepsTheClaimOfARunningJob() throws Exception {
        WorkQueue stopping = WorkQueue.on(client, "q/", LONG);
        stopping.add("job");
        try (Claim running = stopping.take();
                WorkQueue other = WorkQueue.on(client, "q/", LONG)) {
            long lease = client.get("q/claims/" + running.id()).orElseThrow().leaseId();
            stopping.close();

            assertThat(other.poll(Duration.ofMillis(200))).isEmpty();
            assertThat(running.complete()).isTrue();
            assertThat(Checks.post(backend.endpoint(), "lease/timetolive", "{'ID':'" + lease + "'}"))
                    .contains("-1");
        }
    }
}
