package io.metastore.storage.lease;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks interleavings of a keep-alive with the thread that expires leases. */
@Tag("long")
class ExpiryQueueInterleavingTest {
    private static final int ORDERS = 50;
    private static final long ID = 1;
    private static final long TTL_SECONDS = 10;

    @Test
    void aLeaseIsRenewedOrExpiredAndNeverBoth() {
        Lincheck.runConcurrentTest(ORDERS, () -> {
            AtomicLong now = new AtomicLong();
            ExpiryQueue queue = counting(now);
            now.set(TimeUnit.SECONDS.toNanos(TTL_SECONDS - 1));
            AtomicReference<List<Long>> expired = new AtomicReference<>();

            Renewal renewal = renewWhile(queue, () -> {
                now.set(TimeUnit.SECONDS.toNanos(TTL_SECONDS + 1));
                expired.set(queue.takeExpired(1));
            });

            if ((renewal instanceof Renewal.Renewed) != expired.get().isEmpty()) {
                throw new AssertionError(renewal + ", and expired: " + expired);
            }
        });
    }

    @Test
    void waitingRenewalIsNotifiedOfRevocation() {
        Lincheck.runConcurrentTest(ORDERS, () -> {
            AtomicLong now = new AtomicLong();
            ExpiryQueue queue = counting(now);
            now.set(TimeUnit.SECONDS.toNanos(TTL_SECONDS + 1));

            Renewal renewal = renewWhile(queue, () -> queue.revoked(ID));

            if (renewal instanceof Renewal.Expiring expiring && !expiring.gone().isDone()) {
                throw new AssertionError("waits for ever");
            }
        });
    }

    private static ExpiryQueue counting(AtomicLong now) {
        ExpiryQueue queue = new ExpiryQueue(now::get);
        queue.promote(0);
        queue.granted(new Lease(ID, TTL_SECONDS, 0));
        return queue;
    }

    private static Renewal renewWhile(ExpiryQueue queue, Runnable concurrentAction) {
        Thread other = new Thread(concurrentAction);
        other.start();
        Renewal renewal = queue.renew(ID);
        try {
            other.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        return renewal;
    }
}
