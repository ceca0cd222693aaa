package io.metastore.server.grpc.wire;

import static org.assertj.core.api.Assertions.assertThat;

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
