package io.metastore.raft.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import io.metastore.raft.CounterMachine;
import io.metastore.raft.Leadership;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.LogRecord;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(30)
class ApplyLoopTest implements ApplyLoop.Listener {
    private static final long TERM = 7;

    private final List<Long> readyTerms = new ArrayList<>();
    private SegmentedLog log;
    private ApplyLoop loop;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        log = SegmentedLog.open(directory.resolve("log"), LogOptions.DEFAULT, false);
        loop = new ApplyLoop(new CounterMachine(), null, log, null, 1, null, this);
    }

    @AfterEach
    void close() throws IOException {
        log.close();
    }

    @Test
    void leaderIsReadyOnlyOnceItHasAppliedItsRecoveryEntry() throws IOException {
        loop.awaitRecovery(TERM, 2);
        loop.onLeaderStart(TERM);
        applyEmpty(1);
        assertThat(readyTerms).isEmpty();

        applyEmpty(2);
        assertThat(readyTerms).containsExactly(TERM);
        applyEmpty(3);
        assertThat(readyTerms).containsExactly(TERM);
    }

    @Test
    void recoveryEndsWithItsTerm() throws IOException {
        loop.awaitRecovery(TERM, 1);
        loop.onLeaderStart(TERM);
        loop.onLeaderStop(Status.OK());
        applyEmpty(1);
        assertThat(readyTerms).isEmpty();

        loop.awaitRecovery(TERM + 1, 9);
        loop.onLeaderStart(TERM + 2);
        assertThat(readyTerms).containsExactly(TERM + 2);
    }

    private void applyEmpty(long index) throws IOException {
        log.append(index, List.of(new LogRecord(TERM, LogRecord.DATA, 0, ByteBuffer.allocate(0))));
        AtomicBoolean taken = new AtomicBoolean();
        loop.onApply((Iterator) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Iterator.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "hasNext" -> !taken.get();
                    case "getIndex" -> index;
                    case "getTerm" -> TERM;
                    case "getData" -> ByteBuffer.allocate(0);
                    case "next" -> {
                        taken.set(true);
                        yield null;
                    }
                    default -> null;
                }));
    }

    @Override
    public void applied(long index, int entries, long bytes) {}

    @Override
    public void leadershipChanged(Leadership leadership) {
        if (leadership.ready()) {
            readyTerms.add(leadership.term());
        }
    }
}
