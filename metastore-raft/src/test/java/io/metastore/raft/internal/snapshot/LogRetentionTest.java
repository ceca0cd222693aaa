package io.metastore.raft.internal.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.raft.internal.snapshot.LogRetention.Follower;
import io.metastore.raft.internal.snapshot.LogRetention.Sizes;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRetentionTest {
    private static final long GIB = 1L << 30;
    private static final long SNAPSHOT_INDEX = 2000;

    private final LogRetention retention = new LogRetention(16 << 20);

    @ParameterizedTest
    @CsvSource(textBlock = """
            # scenario,                   follower, recovering, last index, log GiB, free GiB, kept
            absent,                       1500,     false,      5000,       3,       100,      true
            needs the first entry,        1001,     false,      5000,       3,       100,      true
            needs a snapshot anyway,      1000,     false,      5000,       3,       100,      false
            ends at the snapshot,         2000,     false,      5000,       3,       100,      true
            beyond the snapshot,          2001,     false,      5000,       3,       100,      false
            a transfer is faster,         1500,     false,      5000,       4,       100,      false
            in a transfer,                0,        true,       5000,       15,      100,      true
            in a transfer without end,    0,        true,       5000,       16,      100,      false
            little disk,                  1500,     false,      5000,       3,       6,        false
            little disk in a transfer,    0,        true,       5000,       3,       6,        false
            too many entries for the heap, 1500,    false,      2000000,    3,       100,      false
            """)
    void keepsTheLogInProportionToTheSnapshot(
            String scenario, long follower, boolean recovering, long last, long logGib, long freeGib, boolean kept) {
        retention.update(
                new Sizes(1001, last, logGib * GIB, 16 * GIB, freeGib * GIB),
                List.of(
                        new Follower(1, OptionalLong.of(last), false),
                        new Follower(2, OptionalLong.of(follower), recovering)));

        assertThat(retention.isNeeded(SNAPSHOT_INDEX)).isEqualTo(kept);
    }

    @Test
    void newLeaderKeepsItsLogForASilentMemberUntilItHasTruncatedOnce() {
        List<Follower> silent = List.of(new Follower(2, OptionalLong.empty(), false));

        retention.update(new Sizes(1001, 5000, GIB, 16 * GIB, 100 * GIB), silent);
        assertThat(retention.isNeeded(SNAPSHOT_INDEX)).isTrue();

        retention.update(new Sizes(2001, 9000, GIB, 16 * GIB, 100 * GIB), silent);
        assertThat(retention.isNeeded(8000)).isFalse();
    }
}
