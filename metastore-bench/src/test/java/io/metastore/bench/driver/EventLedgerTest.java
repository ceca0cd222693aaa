package io.metastore.bench.driver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class EventLedgerTest {
    private final EventLedger ledger = new EventLedger(3, 2);

    @Test
    void expectsEventsOnlyForAcknowledgedPuts() {
        ledger.begin(1);
        int second = ledger.begin(2);
        assertThat(ledger.expected()).isZero();

        ledger.acknowledged(second, 3);

        assertThat(ledger.expected()).isEqualTo(2);
        assertThat(ledger.missing()).isEqualTo(2);
    }

    @Test
    void duplicateEventDoesNotHideAMissingOne() {
        int first = ledger.begin(1);
        int second = ledger.begin(2);
        ledger.acknowledged(first, 3);
        ledger.acknowledged(second, 3);
        for (int i = 0; i < 3; i++) {
            assertThat(ledger.event(first, 4)).isEqualTo(i < 2);
        }
        ledger.event(second, 4);

        assertThat(ledger.events()).isEqualTo(3);
        assertThat(ledger.missing()).isEqualTo(1);
    }

    @Test
    void remembersLostEventsAfterTheirSlotIsReused() {
        ledger.acknowledged(ledger.begin(1), 2);
        for (int i = 0; i < 5; i++) {
            int put = ledger.begin(3);
            ledger.event(put, 4);
            ledger.acknowledged(put, 5);
            ledger.event(put, 6);
        }
        assertThat(ledger.event(0, 7)).isFalse();
        assertThat(ledger.missing()).isEqualTo(2);
    }

    @Test
    void anEventMayComeBeforeItsAck() {
        int put = ledger.begin(1_000_000);
        ledger.event(put, 3_000_000);
        ledger.acknowledged(put, 4_000_000);
        ledger.event(put, 9_000_000);

        assertThat(ledger.eventsBeforeAck()).isEqualTo(1);
        assertThat(ledger.sincePut().count()).isEqualTo(2);
        assertThat(ledger.nanos()).isEqualTo(8_000_000);
        assertThat(ledger.missing()).isZero();
    }

    @Test
    void rejectsTheEventOfAnUnknownPut() {
        ledger.begin(1);
        assertThat(ledger.event(1, 2)).isFalse();
        assertThat(ledger.event(-1, 2)).isFalse();
        assertThat(ledger.events()).isZero();
    }
}
