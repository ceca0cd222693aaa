package io.metastore.server.internal.process.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.spi.FilterReply;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import com.alipay.sofa.jraft.util.Endpoint;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RaftRetryFilterTest {
    @ParameterizedTest
    @CsvSource({
        "'Fail to run ConfigurationChangeDone, status: {}.',Status[EPERM<1008>: Leader stepped down],DENY",
        "'Fail to run ConfigurationChangeDone, status: {}.',Status[EIO<1014>: write failed],NEUTRAL",
        "'Fail to add a learner replicator, peer={}.',7:1,DENY"
    })
    void stoppingALeaderOrAddingALearnerIsNoError(String format, String argument, FilterReply expected) {
        Logger logger = new LoggerContext().getLogger("com.alipay.sofa.jraft.core.NodeImpl");

        assertThat(new RaftRetryFilter().decide(null, logger, Level.ERROR, format, new Object[] {argument}, null))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"Raft has not started,DENY", "checksum mismatch,NEUTRAL"})
    void failedRpcIsRoutineWhileThePeerStarts(String status, FilterReply expected) {
        Logger logger = new LoggerContext().getLogger("com.alipay.sofa.jraft.core.Replicator");

        assertThat(new RaftRetryFilter().decide(null, logger, Level.WARN, "error={}", new Object[] {status}, null))
                .isEqualTo(expected);
    }

    @Test
    void electionThatAShutdownInterruptsIsNoError() {
        // A service without an RPC client throws before it dials, as it does after its shutdown.
        Throwable stopped = catchThrowable(() -> new CliClientServiceImpl().connect(new Endpoint("7", 1)));

        assertErrorWith(stopped, FilterReply.DENY);
        assertErrorWith(new IllegalStateException("Illegal state"), FilterReply.NEUTRAL);
    }

    private static void assertErrorWith(Throwable thrown, FilterReply expected) {
        Logger logger = new LoggerContext().getLogger("com.alipay.sofa.jraft.rpc.RpcRequestProcessor");
        var filter = new RaftRetryFilter();
        Object[] arguments = {"term: 20", thrown};

        assertThat(filter.decide(null, logger, Level.ERROR, "handleRequest {} failed", arguments, null))
                .isEqualTo(expected);
        assertThat(filter.decide(null, logger, Level.ERROR, "Run timer failed.", null, thrown))
                .isEqualTo(expected);
    }
}
