package io.metastore.server.internal.net.admission;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class IdleStreamsTest {
    private final IdleStreams streams = new IdleStreams();

    @Test
    void streamIsIdleSinceItsLastResponse() {
        streams.opened(1);
        streams.opened(3);
        streams.opened(5);
        streams.requested(1);
        streams.answered(1);
        streams.closed(3);
        streams.answered(3);

        assertThat(streams.removeLongestIdle()).isEqualTo(5);
        assertThat(streams.removeLongestIdle()).isEqualTo(1);
        assertThat(streams.removeLongestIdle()).isNull();
    }

    @Test
    void streamIsBusyUntilEveryRequestIsAnswered() {
        streams.opened(1);
        streams.requested(1);
        streams.requested(1);
        streams.answered(1);
        assertThat(streams.removeLongestIdle()).isNull();

        streams.answered(1);
        assertThat(streams.removeLongestIdle()).isEqualTo(1);
    }
}
