package io.metastore.raft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.alipay.sofa.jraft.option.NodeOptions;
import io.metastore.raft.internal.workaround.JraftGlobals;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class JraftServicesTest {
    @Test
    void logsWhyASnapshotDirectoryCannotBeCreated(@TempDir Path dir) throws IOException {
        JraftGlobals.initialize();
        NodeOptions options = new NodeOptions();
        options.setSnapshotUri(
                Files.createFile(dir.resolve("file")).resolve("snapshot").toString());
        Logger log = (Logger) LoggerFactory.getLogger(JraftServices.class);
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        log.addAppender(events);
        try {
            assertThat(new JraftServices(null, null, null)
                            .createSnapshotStorage(options)
                            .create())
                    .isNull();
        } finally {
            log.detachAppender(events);
        }

        assertThat(events.list)
                .extracting(event -> event.getThrowableProxy().getClassName())
                .containsExactly(FileSystemException.class.getName());
    }
}
