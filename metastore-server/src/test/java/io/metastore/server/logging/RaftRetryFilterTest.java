package io.metastore.server.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftRetryFilterTest {
    @ParameterizedTest
    @CsvSource({"Raft has not started,DENY", "not there yet,DENY", "checksum mismatch,NEUTRAL"})
    void failedRpcIsRoutineWhileThePeerStarts(String status, FilterReply expected) {
        Logger logger = new LoggerContext().getLogger("com.alipay.sofa.jraft.core.Replicator");

        assertThat(new RaftRetryFilter().decide(null, logger, Level.WARN, "error={}", new Object[] {status}, null))
                .isEqualTo(expected);
    }
}
