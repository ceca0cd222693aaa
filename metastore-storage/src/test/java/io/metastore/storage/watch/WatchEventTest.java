package io.metastore.storage.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import org.junit.jupiter.api.Test;

class WatchEventTest {
    private final ModelHistory history = new ModelHistory();

    private WatchEvent deletionOf(String value) {
        history.write("put a " + value);
        return new WatchEvent(history.write("del a").get(0));
    }

    @Test
    void previousValueIsReadOnceForAllRecipients() {
        WatchEvent small = deletionOf("1");
        WatchEvent large = deletionOf("v".repeat(100_000));

        assertThat(small.encoded(WatchFilter.Payload.WITH_PREVIOUS, history))
                .isSameAs(small.encoded(WatchFilter.Payload.WITH_PREVIOUS, history));
        byte[] waiting = large.encoded(WatchFilter.Payload.WITH_PREVIOUS, history);
        assertThat(large.encoded(WatchFilter.Payload.WITH_PREVIOUS, history))
                .hasSizeGreaterThan(100_000)
                .isSameAs(waiting);
    }

    /** Otherwise the thousand recent events that each delivery thread caches could fill the heap. */
    @Test
    void largePreviousValueIsReleasedAfterDelivery() {
        WatchEvent large = deletionOf("v".repeat(100_000));
        WeakReference<byte[]> encoding = new WeakReference<>(large.encoded(WatchFilter.Payload.WITH_PREVIOUS, history));

        for (int i = 0; i < 100 && encoding.get() != null; i++) {
            System.gc();
        }

        assertThat(encoding.get()).isNull();
        assertThat(large.encoded(WatchFilter.Payload.WITH_PREVIOUS, history)).hasSizeGreaterThan(100_000);
    }
}
