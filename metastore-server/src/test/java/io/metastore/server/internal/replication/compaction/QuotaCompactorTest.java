package io.metastore.server.internal.replication.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.mvcc.RevisionGaps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class QuotaCompactorTest {
    private final FakeStore store = new FakeStore();
    private final Queue<Runnable> passes = new ArrayDeque<>();
    private long nanos;
    private final QuotaCompactor compactor = new QuotaCompactor(store, passes::add, () -> nanos);

    @Test
    void keepsAllHistoryUntilNearlyFullAndThenTheNewerHalf() {
        tickAt(740);
        assertThat(store.compacted).isZero();
        tickAt(760);
        assertThat(store.compacted).isEqualTo(380);
    }

    @Test
    void mostlyLiveStoreKeepsRecentHistoryAndIsNotCompactedAtEveryWrite() {
        store.live = 760;
        tickAt(80);
        assertThat(store.compacted).isEqualTo(70);
        tickAt(150);
        assertThat(store.compacted).isEqualTo(70);
    }

    @Test
    void writesWaitOnlyNearTheLimitAndNotForever() {
        store.revision = 800;
        assertThat(compactor.throttle(1)).isNull();
        CompletableFuture<Void> delay = compactor.throttle(100);
        compactor.tick();
        assertThat(delay).isNotDone();
        nanos += Duration.ofSeconds(6).toNanos();
        compactor.tick();
        assertThat(delay).isDone();
        assertThat(passes).hasSize(1);
    }

    @Test
    void alarmStaysWhileLiveDataFillsTheStore() {
        store.live = 1000;
        store.alarm = true;
        tickAt(10);
        assertThat(store.alarm).isTrue();
        assertThat(compactor.throttle(1)).isNull();
        store.live = 100;
        tickAt(11);
        assertThat(store.alarm).isFalse();
    }

    @Test
    void freesAFullDiskOnceThereIsAQuorum() {
        store.diskFull = true;
        store.alarm = true;
        store.quorum = false;
        tickAt(10);
        store.quorum = true;
        tickAt(10);
        assertThat(store.alarm).as("during the retry pause").isTrue();
        nanos += Duration.ofSeconds(6).toNanos();
        tickAt(10);
        assertThat(store.alarm).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"true,0", "true,40", "false,0", "false,40"})
    void keepsTheHistoryThatAPeerRetains(boolean diskFull, long limit) {
        store.diskFull = diskFull;
        store.alarm = true;
        store.peerLimit = limit;
        tickAt(diskFull ? 100 : 1000);
        assertThat(store.compacted).isEqualTo(limit);
        assertThat(store.alarm).isTrue();
    }

    private void tickAt(long revision) {
        store.revision = revision;
        compactor.tick();
        while (!passes.isEmpty()) {
            passes.remove().run();
        }
    }

    /** A store with a quota of 1,000 bytes, in which each revision takes one byte. */
    private static final class FakeStore implements QuotaCompactor.Store {
        long live;
        long revision;
        long compacted;
        long freed;
        long peerLimit = Long.MAX_VALUE;
        long knownLimit = Long.MAX_VALUE;
        boolean alarm;
        boolean diskFull;
        boolean quorum = true;

        @Override
        public double level(long writeBytes) {
            return (live + revision - freed + writeBytes) / 1000.0;
        }

        @Override
        public boolean isDiskFull() {
            return diskFull;
        }

        @Override
        public boolean hasAlarm() {
            return alarm;
        }

        @Override
        public boolean isFragmented() {
            return freed < compacted;
        }

        @Override
        public long compactableRevision() {
            return Math.min(revision, knownLimit);
        }

        @Override
        public void refreshRetention() {
            knownLimit = peerLimit;
        }

        @Override
        public List<String> retainingMembers() {
            return List.of();
        }

        @Override
        public RevisionGaps gaps() {
            return RevisionGaps.NONE;
        }

        @Override
        public long compactedRevision() {
            return compacted;
        }

        @Override
        public void compact(long target) throws IOException {
            if (!quorum) {
                throw new IOException("no quorum");
            }
            compacted = target;
        }

        @Override
        public void freeQuota() {
            freed = compacted;
        }

        @Override
        public void freeDisk() {
            diskFull = compacted < revision;
        }

        @Override
        public void disarm() {
            alarm = false;
        }
    }
}
