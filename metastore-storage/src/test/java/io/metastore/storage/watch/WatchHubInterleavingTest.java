package io.metastore.storage.watch;

import static io.metastore.storage.watch.HubFixture.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.storage.mvcc.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The apply thread and a lane (a thread that delivers watch events) share no lock. {@link WatchHubPropertyTest}
 * interleaves their tasks; this test interleaves the steps within a task. Public for Lincheck.
 */
@Tag("long")
public class WatchHubInterleavingTest {
    private static final int ORDERS = 20;
    private static final WatchCreateRequest FROM_THIRD =
            key("a").setStartRevision(3).build();

    private final ModelHistory history = new ModelHistory();
    private final List<Change> second = history.write("put a 1");
    private final List<Change> third = history.write("put a 2");
    private final Reader reader = new Reader();
    private final WatchHub hub = new WatchHub(history, WatchConfig.forHeap(1L << 30), reader, fatal -> {
        throw new AssertionError(fatal);
    });
    private StreamWatches stream;

    @Test
    void streamOpenedDuringPublishReceivesTheEvent() throws NoSuchMethodException {
        check(calls("publishSecond"), "open", "publishThird", calls("watch", "told"));
    }

    @Test
    void laneRunningDuringPublishIsRescheduled() throws NoSuchMethodException {
        check(calls("open", "watch", "publishSecond"), "takeTurns", "publishThird", calls("told"));
    }

    @Test
    void sequentialExecutionDeliversTheEvent() {
        publishSecond();
        open();
        publishThird();
        watch();

        assertThat(told()).isEqualTo(1);
    }

    /** Lincheck requires every interleaving to match a sequential execution. */
    private static void check(List<Actor> before, String onLane, String onApplyThread, List<Actor> after)
            throws NoSuchMethodException {
        List<List<Actor>> threads = List.of(calls(onLane), calls(onApplyThread));
        new ModelCheckingOptions()
                .iterations(0)
                .invocationsPerIteration(ORDERS)
                .addCustomScenario(new ExecutionScenario(before, threads, after, null))
                .check(WatchHubInterleavingTest.class);
    }

    private static List<Actor> calls(String... methods) throws NoSuchMethodException {
        List<Actor> calls = new ArrayList<>();
        for (String method : methods) {
            calls.add(new Actor(WatchHubInterleavingTest.class.getMethod(method), List.of()));
        }
        return calls;
    }

    public void publishSecond() {
        history.publish(2);
        hub.published(2, second);
    }

    public void publishThird() {
        history.publish(3);
        hub.published(3, third);
    }

    public void open() {
        stream = hub.open(reader, WatchGuard.OPEN);
    }

    public void watch() {
        stream.create(FROM_THIRD);
    }

    public void takeTurns() {
        reader.takeTurns();
    }

    public long told() {
        takeTurns();
        return hub.eventsTold();
    }

    /** A client that discards all responses. It also serves as its own lane and as the catch-up executor. */
    private static final class Reader implements WatchSubscriber, Executor {
        private final Queue<Runnable> turns = new ConcurrentLinkedQueue<>();

        void takeTurns() {
            for (Runnable turn = turns.poll(); turn != null; turn = turns.poll()) {
                turn.run();
            }
        }

        @Override
        public void execute(Runnable turn) {
            turns.add(turn);
        }

        @Override
        public Executor lane() {
            return this;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void write(WatchReply reply) {}

        @Override
        public void flush() {}
    }
}
