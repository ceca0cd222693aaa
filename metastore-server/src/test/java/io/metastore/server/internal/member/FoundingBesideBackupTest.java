package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.metastore.api.peer.MembersRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Members that have lost all volumes, but not their continuous backup. */
@Tag("long")
@Tag("member")
@Timeout(180)
class FoundingBesideBackupTest extends VolumeScenario {
    private final Logger logger = (Logger) LoggerFactory.getLogger(PollLoop.class);
    private final Queue<String> logged = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            logged.add(event.getFormattedMessage());
        }
    };
    private final Map<Flag, String> backup = new HashMap<>();

    @BeforeEach
    void setUp() {
        backup.put(Flag.BACKUP_DIR, directory.resolve("backup").toString());
        backup.put(Flag.BACKUP_INTERVAL, "100ms");
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void detachAppender() {
        logger.detachAppender(appender);
    }

    @Test
    void oneMembersBackupKeepsAllFromFoundingUnlessTheTokenChanges() throws Exception {
        initial = List.of(a, b);
        b.launch("new");
        a.launch("new", backup).put("old");
        awaitBackup();
        initial.forEach(Node::wipe);

        b.launch("new");
        a.launch("new", backup);

        awaitRestoreAdvice();
        assertThat(b.poll(MembersRequest.getDefaultInstance()).getClusterId()).isZero();
        initial.forEach(Node::kill);
        backup.put(Flag.INITIAL_CLUSTER_TOKEN, "another");
        initial.forEach(node -> node.launch("new", backup));
        assertThat(a.has("old")).isFalse();
    }

    @Test
    void soleMemberAtLocalhostWaitsAlthoughARestoreHasChangedItsClusterId() throws Exception {
        initial = List.of(a);
        a.peerUrl = a.peerUrl.replace("127.0.0.1", "localhost");
        a.launch("new").put("old");
        Path snapshot = saveSnapshot();
        restore(snapshot, a.wipe(), "restored");
        assertThat(a.launch("new", backup).has("old")).isTrue();
        awaitBackup();

        a.wipe().launch("new", backup);

        awaitRestoreAdvice();
    }

    private void awaitBackup() throws Exception {
        Eventually.answer(LocalCluster.BOUND, () -> {
            List<Path> files = FileTrees.files(directory.resolve("backup"));
            Path origin = files.stream()
                    .filter(file -> file.endsWith("00-origin"))
                    .findAny()
                    .orElseThrow();
            return assertThat(Files.readAllLines(origin.resolveSibling("00-head")))
                    .doesNotContain("revision=1");
        });
    }

    private void awaitRestoreAdvice() {
        Eventually.await(LocalCluster.BOUND, () -> "the log names the restore: " + logged, () -> logged.stream()
                .anyMatch(line -> line.contains("metastore snapshot restore")));
        assertThat(initial).noneMatch(node -> node.started.isDone());
    }
}
