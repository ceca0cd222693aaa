package io.metastore.server.grpc.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ResponseBudgetTest {
    private final ResponseBudget budget = new ResponseBudget(100);

    @Test
    void letsThroughWhatFits() {
        assertThat(budget.take(60)).isTrue();
        assertThat(budget.take(41)).isFalse();
        assertThat(budget.take(40)).isTrue();
        assertThat(budget.take(1)).isFalse();
        budget.give(60);
        assertThat(budget.take(60)).isTrue();
        assertThat(budget.held()).isEqualTo(100);
    }

    @Test
    void waitersAreServedInOrderAndCancelledOnesAreSkipped() {
        assertThat(budget.reserve(60)).isCompleted();
        var cancelled = budget.reserve(100);
        var second = budget.reserve(95);
        var third = budget.reserve(10);
        cancelled.cancel(false);
        assertThat(third).isNotDone();

        budget.give(60);
        assertThat(second).isCompleted();
        assertThat(third).isNotDone();
        budget.give(95);
        assertThat(third).isCompleted();
        assertThat(budget.held()).isEqualTo(10);
    }

    @Test
    void fullQueueRefusesWithEtcdsError() {
        assertThat(budget.take(100)).isTrue();
        for (int i = 0; i < ResponseBudget.MAX_WAITERS; i++) {
            assertThat(budget.reserve(1)).isNotDone();
        }
        assertThat(budget.reserve(1))
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageEndingWith("etcdserver: too many requests");
    }

    @Test
    void theFirstMayBeOfAnySize() {
        assertThat(budget.take(1000)).isTrue();
        assertThat(budget.take(1)).isFalse();
        budget.give(1000);
        assertThat(budget.take(1)).isTrue();
    }

    @Test
    void theLargeLeaveTheOthersTheirRoom() {
        ResponseBudget both = new ResponseBudget(2 << 20);

        assertThat(both.take(2 << 20)).isTrue();
        assertThat(both.take(1 << 20)).isFalse();
        assertThat(both.take(20_000)).isTrue();
        both.give(2 << 20);
        assertThat(both.held()).isEqualTo(20_000);
    }
}
