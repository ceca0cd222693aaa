package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
@SuppressWarnings("deprecation")
class LeaseBoundTest {
    private static final int KEYS = 2000;

    private final Machine machine = new Machine();

    @BeforeEach
    void fill() {
        machine.applied(Commands.grant(1, 60));
        machine.applied(Commands.grant(2, 60));
        for (int i = 0; i < KEYS; i++) {
            machine.applied(Commands.put("k" + i + "=1 lease=1"));
        }
    }

    @AfterEach
    void close() {
        machine.close();
    }

    @Test
    void leaseIsTooLargeIfItsKeysDoNotFitTheHeap() {
        LeaseBound small = new LeaseBound(machine.state, 1 << 20);

        assertThat(small.hasManyKeys(1)).isTrue();
        assertThat(small.isTooLarge(1)).isTrue();
        assertThat(small.hasManyKeys(2)).isFalse();
    }

    @Test
    void skipsLeaseLookupIfWholeKeyspaceFits() {
        assertThat(new LeaseBound(machine.state, 1 << 30).hasManyKeys(1)).isFalse();
    }
}
