package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.recipes.Counter;
import io.metastore.embedded.recipes.PeriodicTask;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.recipes.Workers;
import io.metastore.embedded.testing.MetaStoreTest;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** The code of docs/java/transactions.md. */
@MetaStoreTest
class TransactionsTest {
    private final BlockingQueue<String> effects = new LinkedBlockingQueue<>();

    @Test
    void transfer(MetaStoreClient client) {
        client.put("accounts/a", "15");

        boolean paid = client.transact(tx -> {
            long balance = tx.getLong("accounts/a");
            if (balance < 10) {
                return false;
            }
            tx.put("accounts/a", balance - 10);
            tx.put("accounts/b", tx.getLong("accounts/b") + 10);
            return true;
        });

        assertTrue(paid);
        assertEquals("10", client.get("accounts/b").orElseThrow().value());
    }

    @Test
    void condition(MetaStoreClient client) {
        Txn start = Txn.when(Condition.absent("running/").forPrefix()).then(Op.put("running/a", "me"));
        boolean started = client.commit(start).succeeded();

        assertTrue(started);
    }

    @Test
    void counter(MetaStoreClient client) {
        Counter orders = Counter.on(client, "orders");
        long number = orders.increment();

        assertEquals(1, number);
    }

    @Test
    void queue(MetaStoreClient client) throws InterruptedException {
        try (WorkQueue payments = WorkQueue.on(client, "pay/")) {
            Counter orders = Counter.on(client, "orders");
            client.transact(tx -> {
                long number = orders.increment(tx);
                tx.put("order/" + number, "new");
                return payments.add(tx, "" + number, "19.90");
            });

            Workers workers = payments.consume(4, job -> {
                charge(job.id(), job.value());
                job.complete(Op.put("order/" + job.id(), "paid"));
            });

            assertEquals("1: 19.90", effects.take());
            workers.close();
        }
        assertEquals("paid", client.get("order/1").orElseThrow().value());
    }

    private void charge(String order, String amount) {
        effects.add(order + ": " + amount);
    }

    @Test
    void deadLetter(MetaStoreClient client) {
        try (WorkQueue payments = WorkQueue.on(client, "pay/")) {
            client.put("pay/dead/jobs/1", "19.90");

            payments.listDeadLetters().forEach(letter -> System.out.println(letter.id() + ": " + letter.error()));
            boolean found = payments.replay("1");

            assertTrue(found);
            assertEquals(1, payments.size());
        }
    }

    @Test
    void periodicTask(MetaStoreClient client) throws InterruptedException {
        PeriodicTask daily = PeriodicTask.start(client, "report", Duration.ofDays(1), this::report);

        assertEquals("report", effects.take());
        daily.close();
    }

    private void report() {
        effects.add("report");
    }

    @Test
    void semaphore(MetaStoreClient client) throws InterruptedException {
        try (Lock permit = client.acquirePermit("exports", 3)) {
            client.put("exporting/a", "me", permit.lease());
        }

        assertTrue(client.get("exporting/a").isEmpty());
    }

    @Test
    void cache(MetaStoreClient client) throws InterruptedException {
        try (PrefixCache cache = PrefixCache.start(client, "config/")) {
            long revision = client.put("config/limit", "5");
            boolean visible = cache.awaitRevision(revision, Duration.ofSeconds(30));

            assertTrue(visible);
            assertEquals("5", cache.get("config/limit").orElseThrow().value());
        }
    }
}
