package io.metastore.storage.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.lease.Renewal.Expiring;
import io.metastore.storage.lease.Renewal.NotPrimary;
import io.metastore.storage.lease.Renewal.Renewed;
import io.metastore.storage.lease.Renewal.Unknown;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(30)
class ExpiryQueueTest {
    private static final Duration ELECTION = Duration.ofSeconds(1);
    private static final Duration ONE_NANO = Duration.ofNanos(1);

    private final ManualTime time = new ManualTime(Long.MAX_VALUE - 5);
    private final ExpiryQueue queue = new ExpiryQueue(time);

    @ParameterizedTest
    @ValueSource(longs = {0, -1_000_000_000_000L, Long.MAX_VALUE - 5, Long.MIN_VALUE})
    void leaseExpiresExactlyAtItsDeadline(long origin) {
        ManualTime ownTime = new ManualTime(origin);
        ExpiryQueue ownQueue = new ExpiryQueue(ownTime);
        ownQueue.promote(0);
        ownQueue.granted(new Lease(1, 10, 0));

        ownTime.advance(Duration.ofSeconds(10).minus(ONE_NANO));
        assertThat(ownQueue.takeExpired(10)).isEmpty();

        ownTime.advance(ONE_NANO);
        assertThat(ownQueue.takeExpired(10)).containsExactly(1L);
    }

    @Test
    void theGreatestTtlDoesNotOverflow() {
        queue.promote(ELECTION.toNanos());
        queue.granted(new Lease(1, Lease.MAX_TTL_SECONDS, 0));

        assertThat(queue.takeExpired(10)).isEmpty();
        assertThat(queue.remainingNanos(1).orElseThrow())
                .isEqualTo(Lease.MAX_TTL_SECONDS * Duration.ofSeconds(1).toNanos());
        assertThat(queue.renew(1)).isEqualTo(new Renewed(Lease.MAX_TTL_SECONDS, false));
    }

    @Test
    void renewalResetsTheTtl() {
        queue.promote(0);
        queue.granted(new Lease(1, 10, 0));
        time.advance(Duration.ofSeconds(9));

        assertThat(queue.renew(1)).isEqualTo(new Renewed(10, false));

        time.advance(Duration.ofSeconds(9));
        assertThat(queue.takeExpired(10)).isEmpty();
        assertThat(queue.nanosToNextEnd()).isEqualTo(Duration.ofSeconds(1).toNanos());
        time.advance(Duration.ofSeconds(1));
        assertThat(queue.takeExpired(10)).containsExactly(1L);
    }

    @Test
    void anUnknownLeaseIsNotRenewed() {
        queue.promote(0);

        assertThat(queue.renew(7)).isInstanceOf(Unknown.class);
    }

    @Test
    void overdueLeaseCannotBeRenewedEvenBeforeItIsPolled() {
        queue.promote(0);
        queue.granted(new Lease(1, 10, 0));
        time.advance(Duration.ofSeconds(10));

        CompletableFuture<Boolean> revocation = ((Expiring) queue.renew(1)).gone();

        assertThat(queue.takeExpired(10)).containsExactly(1L);
        assertThat(revocation).isNotDone();
        queue.revoked(1);
        assertThat(revocation).isCompletedWithValue(true);
        assertThat(queue.renew(1)).isInstanceOf(Unknown.class);
    }

    @Test
    void waitingRenewalIsNotifiedOfDemotion() {
        queue.promote(0);
        queue.granted(new Lease(1, 10, 0));
        time.advance(Duration.ofSeconds(10));
        CompletableFuture<Boolean> revocation = ((Expiring) queue.renew(1)).gone();

        queue.demote();

        assertThat(revocation).isCompletedWithValue(false);
    }

    @Test
    void unappliedRevocationIsRetried() {
        queue.promote(0);
        queue.granted(new Lease(1, 10, 0));
        time.advance(Duration.ofSeconds(10));
        assertThat(queue.takeExpired(10)).containsExactly(1L);

        time.advance(Duration.ofSeconds(3).minus(ONE_NANO));
        assertThat(queue.takeExpired(10)).isEmpty();
        time.advance(ONE_NANO);
        assertThat(queue.takeExpired(10)).containsExactly(1L);
    }

    @Test
    void leasesDoNotExpireOnFollowers() {
        queue.granted(new Lease(1, 10, 0));
        time.advance(Duration.ofDays(1));

        assertThat(queue.takeExpired(10)).isEmpty();
        assertThat(queue.renew(1)).isInstanceOf(NotPrimary.class);
        assertThat(queue.remainingNanos(1)).isEmpty();
        assertThat(queue.nanosToNextEnd()).isEqualTo(Long.MAX_VALUE);

        queue.promote(0);
        queue.demote();
        time.advance(Duration.ofDays(1));
        assertThat(queue.takeExpired(10)).isEmpty();
    }

    @Test
    void newLeaderGrantsFullTtlPlusElectionTimeout() {
        queue.promote(0);
        queue.granted(new Lease(1, 10, 0));
        time.advance(Duration.ofSeconds(9));
        queue.demote();
        queue.promote(ELECTION.toNanos());

        time.advance(Duration.ofSeconds(11).minus(ONE_NANO));
        assertThat(queue.takeExpired(10)).isEmpty();
        time.advance(ONE_NANO);
        assertThat(queue.takeExpired(10)).containsExactly(1L);
    }

    @Test
    void renewalDropsTheNewLeadersExtension() {
        queue.granted(new Lease(1, 10, 0));
        queue.promote(Duration.ofSeconds(60).toNanos());
        assertThat(queue.renew(1)).isEqualTo(new Renewed(10, false));

        time.advance(Duration.ofSeconds(10));
        assertThat(queue.takeExpired(10)).containsExactly(1L);
    }

    @Test
    void newLeaderUsesTheCheckpointedTtl() {
        queue.granted(new Lease(1, 1000, 0));
        queue.checkpointed(new Lease(1, 1000, 400));
        queue.promote(ELECTION.toNanos());

        time.advance(Duration.ofSeconds(401).minus(ONE_NANO));
        assertThat(queue.takeExpired(10)).isEmpty();
        time.advance(ONE_NANO);
        assertThat(queue.takeExpired(10)).containsExactly(1L);
    }

    @Test
    void renewalRequestsClearingOfCheckpoint() {
        queue.promote(0);
        queue.granted(new Lease(1, 1000, 0));
        time.advance(Duration.ofSeconds(500));
        assertThat(queue.takeCheckpoints(10)).containsExactly(new ExpiryQueue.Checkpoint(1, 500));

        assertThat(queue.renew(1)).isEqualTo(new Renewed(1000, true)); // the checkpoint is not applied yet
        queue.checkpointed(new Lease(1, 1000, 0)); // an earlier clearing that had timed out
        assertThat(queue.renew(1)).isEqualTo(new Renewed(1000, true));
        queue.checkpointed(new Lease(1, 1000, 500));
        assertThat(queue.renew(1)).isEqualTo(new Renewed(1000, true));
        queue.checkpointed(new Lease(1, 1000, 0));
        queue.cleared(1);
        assertThat(queue.renew(1)).isEqualTo(new Renewed(1000, false));
    }

    @Test
    void checkpointsComeAfterHalfTheTtlAndEachThirdOfTheRest() {
        queue.promote(0);
        queue.granted(new Lease(1, 1800, 0));

        for (long[] step : new long[][] {{900, 900}, {300, 600}, {200, 400}}) {
            time.advance(Duration.ofSeconds(step[0]).minus(ONE_NANO));
            assertThat(queue.takeCheckpoints(10)).isEmpty();
            time.advance(ONE_NANO);
            assertThat(queue.takeCheckpoints(10)).containsExactly(new ExpiryQueue.Checkpoint(1, step[1]));
        }
    }

    @Test
    void lateCheckpointOfAFormerLeaderIsReplaced() {
        queue.promote(0);
        queue.granted(new Lease(1, 60, 0));

        queue.checkpointed(new Lease(1, 60, 5));

        assertThat(queue.takeCheckpoints(10)).containsExactly(new ExpiryQueue.Checkpoint(1, 60));
    }

    @Test
    void leasesAreListedByRemainingTtl() {
        queue.promote(0);
        queue.granted(new Lease(1, 100, 0));
        queue.granted(new Lease(2, 50, 0));
        queue.granted(new Lease(3, 50, 0));
        assertThat(queue.idsByRemaining()).containsExactly(2L, 3L, 1L);

        time.advance(Duration.ofSeconds(1));
        queue.renew(2);
        assertThat(queue.idsByRemaining()).containsExactly(3L, 2L, 1L);

        queue.demote();
        assertThat(queue.idsByRemaining()).containsExactly(1L, 2L, 3L);
    }

    @Test
    void aSnapshotReplacesAllLeases() {
        queue.promote(0);
        queue.granted(new Lease(1, 10, 0));

        queue.reset(List.of(new Lease(2, 20, 0)));

        assertThat(queue.idsByRemaining()).containsExactly(2L);
        time.advance(Duration.ofSeconds(20));
        assertThat(queue.takeExpired(10)).containsExactly(2L);
    }

    @Test
    void manyLeasesDoNotExtendEachOther() {
        LongStream.rangeClosed(1, 10_000).forEach(id -> queue.granted(new Lease(id, 10, 0)));
        queue.promote(ELECTION.toNanos());

        time.advance(Duration.ofSeconds(11));
        assertThat(queue.takeExpired(20_000)).hasSize(10_000);
    }

    @Test
    void takeExpiredRespectsBatchLimit() {
        queue.promote(0);
        LongStream.rangeClosed(1, 2_500).forEach(id -> queue.granted(new Lease(id, 10, 0)));
        time.advance(Duration.ofSeconds(10));

        assertThat(queue.takeExpired(1000)).hasSize(1000);
        assertThat(queue.takeExpired(1000)).hasSize(1000);
        assertThat(queue.nanosToNextEnd()).isZero();
        assertThat(queue.takeExpired(1000)).hasSize(500);
    }

    @Test
    void hundredThousandRenewedLeasesExpireOnce() {
        int leases = 100_000;
        queue.promote(0);
        LongStream.rangeClosed(1, leases).forEach(id -> queue.granted(new Lease(id, 60, 0)));

        for (int round = 0; round < 10; round++) {
            time.advance(Duration.ofSeconds(20));
            for (long id = 1; id <= leases; id++) {
                queue.renew(id);
            }
            assertThat(queue.takeExpired(1000)).isEmpty();
        }

        time.advance(Duration.ofSeconds(60));
        List<Long> expired = new ArrayList<>();
        while (queue.nanosToNextEnd() == 0) {
            expired.addAll(queue.takeExpired(1000));
        }
        assertThat(expired).hasSize(leases).doesNotHaveDuplicates();
    }
}
