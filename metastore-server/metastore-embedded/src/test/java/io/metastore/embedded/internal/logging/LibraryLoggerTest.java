package io.metastore.embedded.internal.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LibraryLoggerTest {
    @ParameterizedTest
    @CsvSource({
        "com.alipay.sofa.jraft.util.RepeatedTimer, Client service is uninitialized., DEBUG",
        "com.alipay.sofa.jraft.util.RepeatedTimer, Illegal state, ERROR",
        "io.grpc.internal.ServerImpl, Client service is uninitialized., ERROR"
    })
    void onlyAnElectionThatAShutdownInterruptsIsLowered(String name, String cause, String expected) {
        List<Level> levels = new ArrayList<>();
        var recorder = new AppenderBase<ILoggingEvent>() {
            @Override
            protected void append(ILoggingEvent event) {
                levels.add(event.getLevel());
            }
        };
        recorder.start();
        Logger target = new LoggerContext().getLogger(name);
        target.addAppender(recorder);

        var logger = LibraryLogger.wrapIfForeign(name, target);
        logger.error("Run timer failed.", new IllegalStateException(cause));
        logger.error("handleRequest {} failed", "term: 20", new IllegalStateException(cause));

        assertThat(levels).containsExactly(Level.valueOf(expected), Level.valueOf(expected));
    }
}
