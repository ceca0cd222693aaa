package io.metastore.raft.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class RecentEntriesTest {

    private long nanos;
    private final RecentEntries recent = new RecentEntries(() -> nanos);

    private LogEntry add(long index, int bytes) {
        LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
        entry.setId(new LogId(index, 1));
        entry.setData(ByteBuffer.allocate(bytes));
        recent.add(entry);
        return entry;
    }

    @Test
    void keepsEntriesUpToItsCapacity() {
        for (long index = 1; index <= 1000; index++) {
            add(index, 10);
        }

        assertThat(recent.get(1000 - RecentEntries.MAX_ENTRIES)).isNull();
        for (long index = 1001 - RecentEntries.MAX_ENTRIES; index <= 1000; index++) {
            assertThat(recent.get(index).getId().getIndex()).isEqualTo(index);
        }
        assertThat(recent.get(1001)).isNull();
    }

    @Test
    void keepsTheLatestEntryRegardlessOfSize() {
        LogEntry small = add(1, 10);
        assertThat(recent.get(1)).isSameAs(small);

        LogEntry large = add(2, 2 * RecentEntries.MAX_BYTES);
        assertThat(recent.get(1)).isNull();
        assertThat(recent.get(2)).isSameAs(large);

        LogEntry next = add(3, 10);
        assertThat(recent.get(2)).isNull();
        assertThat(recent.get(3)).isSameAs(next);
    }

    @Test
    void nonConsecutiveEntryClearsTheCache() {
        add(1, 10);
        add(2, 10);
        add(7, 10);
        assertThat(recent.get(2)).isNull();
        assertThat(recent.get(7)).isNotNull();

        add(3, 10);
        assertThat(recent.get(3)).isNotNull();
        assertThat(recent.get(7)).isNull();
    }

    @Test
    void truncationEvictsEntries() {
        for (long index = 1; index <= 5; index++) {
            add(index, 10);
        }
        recent.dropAfter(3);
        recent.dropBefore(2);
        assertThat(recent.get(1)).isNull();
        assertThat(recent.get(2)).isNotNull();
        assertThat(recent.get(3)).isNotNull();
        assertThat(recent.get(4)).isNull();

        LogEntry other = add(4, 20);
        assertThat(recent.get(4)).isSameAs(other);
        recent.dropAfter(0);
        assertThat(recent.get(2)).isNull();
    }

    @Test
    void dropsOldEntriesExceptThePreviousOne() {
        add(1, 10);
        add(2, 10);
        nanos += RecentEntries.MAX_AGE_NANOS + 1;
        add(3, 10);
        assertThat(recent.get(1)).isNull();
        assertThat(recent.get(2)).isNotNull();
    }
}
