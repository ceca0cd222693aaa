package io.metastore.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import java.io.OutputStream;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class AuditPagesTest {
    private static final int PAGES = 8;
    private static final int KEY_BYTES = 512;
    /** This many lines overflow a page, because a line is longer than its key. */
    private static final int PAGE_LINES = AuditPage.BYTES / KEY_BYTES;

    /** Returns how many lines did not fit. */
    private static long add(AuditPages pages, int lines) {
        AuditLog log =
                new AuditLog(OutputStream::nullOutputStream, InstantSource.system(), Thread::new, () -> null, 32 << 20);
        AuditRecord record = log.begin("etcdserverpb.KV/Range", Origin.ofConnection(null, null))
                .request(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k".repeat(KEY_BYTES)))
                        .build());
        AuditNotes notes = new AuditNotes(KEY_BYTES);
        notes.add(record);
        return IntStream.range(0, lines).filter(line -> !pages.add(notes, 0, 0)).count();
    }

    @Test
    void notifiesOnceAtHalfCapacity() {
        AtomicInteger notifications = new AtomicInteger();
        AuditPages pages = new AuditPages((long) PAGES * AuditPage.BYTES, notifications::incrementAndGet);

        assertThat(add(pages, PAGE_LINES)).isZero();
        assertThat(notifications).hasValue(0);
        assertThat(add(pages, PAGES * PAGE_LINES)).isPositive();
        assertThat(notifications).hasValue(1);

        List<AuditPage> all = new ArrayList<>();
        pages.collect(all);
        all.forEach(pages::free);
        assertThat(add(pages, PAGES * PAGE_LINES)).isPositive();
        assertThat(notifications).hasValue(2);
    }
}
