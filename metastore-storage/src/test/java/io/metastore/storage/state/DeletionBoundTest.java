package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.metastore.storage.mvcc.MvccStore;
import java.util.Collections;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
@SuppressWarnings("deprecation")
class DeletionBoundTest {
    private static final int TXNS = 100;
    private static final int PUTS = 100;

    private final Machine machine = new Machine();
    private final MvccStore store = machine.state.store();
    /** Allows deleting a few thousand keys. */
    private final DeletionBound small = new DeletionBound(store, 6 << 20);

    @BeforeEach
    void fill() {
        for (int txn = 0; txn < TXNS; txn++) {
            StringBuilder puts = new StringBuilder(String.format(Locale.ROOT, "then put k%04d=1", txn * PUTS));
            for (int i = 1; i < PUTS; i++) {
                puts.append(String.format(Locale.ROOT, ", put k%04d=1", txn * PUTS + i));
            }
            machine.applied(Commands.txn(puts.toString()));
        }
    }

    @AfterEach
    void close() {
        machine.close();
    }

    @Test
    void deletedRangeMustFitTheHeap() {
        assertThat(small.share(Txns.delete(">=k"))).isGreaterThan(1);
        assertThat(small.share(Txns.delete("[k0000,k4000)"))).isBetween(0.5, 1.0);
        assertThat(small.share(Txns.delete("[k0000,k4000) prev"))).isBetween(0.75, 1.5);
        assertThat(small.share(Txns.delete("k0000"))).isZero();
        assertThat(small.share(Txns.delete(">=l"))).isZero();
        assertThat(small.share(Txns.delete("[l,k)"))).isZero();
    }

    @Test
    void txnCostsTheDeletesOfItsLargerBranch() {
        double half = small.share(Txns.delete("[k0000,k4000)"));

        assertThat(small.share(Txns.txn("then delete [k0000,k4000), txn{then delete [k0000,k4000)}")))
                .isEqualTo(2 * half, within(0.001));
        assertThat(small.share(Txns.txn("then delete [k0000,k4000) else delete [k0000,k4000)")))
                .isEqualTo(half, within(0.001));
        assertThat(small.share(Txns.txn("then put k=1, delete k0001"))).isZero();
    }

    @Test
    void estimateStopsEarlyForRepeatedFullDeletes() {
        String everything = String.join(", ", Collections.nCopies(100, "delete >=k"));

        assertThat(small.share(Txns.txn("then txn{then " + everything + "}"))).isInfinite();
        assertThat(small.share(Txns.txn("then delete >=k, delete >=k"))).isFinite();
    }

    @Test
    void aHeapOf12GibIsEnoughForTenMillionKeys() {
        DeletionBound large = new DeletionBound(store, 12L << 30);

        assertThat(large.share(Txns.delete(">=k"))).isLessThan(TXNS * PUTS / 10_000_000.0);
    }
}
