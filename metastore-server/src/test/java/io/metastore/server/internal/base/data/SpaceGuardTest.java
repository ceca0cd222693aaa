package io.metastore.server.internal.base.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.raft.DiskReserve;
import io.metastore.server.internal.base.data.SpaceGuard.Borrower;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpaceGuardTest {
    private SpaceGuard guard;
    private double freeReserves;

    @BeforeEach
    void watch(@TempDir Path directory) throws IOException {
        guard = SpaceGuard.of(directory).measuring(disk -> (long) (freeReserves * DiskReserve.of(disk)));
    }

    private boolean isFull(double reserves, Borrower borrower, int second) {
        freeReserves = reserves;
        guard.check(() -> borrower, TimeUnit.SECONDS.toNanos(second));
        return guard.isFull();
    }

    @Test
    void lastingDataMustStayOutOfTheReserve() {
        assertThat(isFull(1.1, Borrower.NONE, 0)).isFalse();
        assertThat(isFull(0.9, Borrower.NONE, 1)).isTrue();
    }

    @Test
    void transferMayTakeTheReserveButMustReturnIt() {
        assertThat(isFull(0.01, Borrower.TRANSFER, 0)).isFalse();
        assertThat(isFull(0.5, Borrower.NONE, 1)).isFalse();
        assertThat(isFull(0.5, Borrower.NONE, 31)).isTrue();
    }

    @Test
    void rewriteLeavesSomeOfTheReserveToWrites() {
        assertThat(isFull(0.5, Borrower.REWRITE, 0)).isFalse();
        assertThat(guard.hasRoomNow()).isFalse();
        assertThat(isFull(0.2, Borrower.REWRITE, 1)).isTrue();
    }
}
