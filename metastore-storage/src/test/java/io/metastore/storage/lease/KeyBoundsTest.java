package io.metastore.storage.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.mvcc.Key;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class KeyBoundsTest {
    private static final List<Key> B_TO_C = List.of(Key.of("b"), Key.of("c"));

    private final KeyBounds bounds = new KeyBounds();

    @Test
    void batchDuringALoadWidensItsResult() {
        bounds.load(1, () -> {
            bounds.widen(1, Map.of(Key.of("a"), true, Key.of("z"), false));
            assertThat(bounds.get(1)).isNull();
            return B_TO_C;
        });

        assertThat(bounds.get(1)).containsExactly(Key.of("a"), Key.of("c"));
    }

    @Test
    void restoreDuringALoadDiscardsItsResult() {
        bounds.load(1, () -> {
            bounds.clear();
            return B_TO_C;
        });

        assertThat(bounds.get(1)).isNull();
    }

    @Test
    void longKeysEvictTheLeastRecentlyUsedLease() {
        Key large = Key.of(new byte[400 << 10]);
        for (long lease = 1; lease <= 3; lease++) {
            bounds.load(lease, () -> List.of(large, large));
        }

        assertThat(bounds.get(1)).isNull();
        assertThat(bounds.get(3)).hasSize(2);
    }
}
