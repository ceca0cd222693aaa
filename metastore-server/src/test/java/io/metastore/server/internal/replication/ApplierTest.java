package io.metastore.server.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.PutRequest;
import io.metastore.raft.CommittedEntry;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.watch.ChangeListener;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class ApplierTest {
    private static final long SELF = 1;

    private final RequestMetrics metrics = new RequestMetrics(new Metrics());

    /** Entries committed during shutdown, after the connections have closed, are still applied. */
    @Test
    void undeliverableResponseIsNotAFailure() throws Exception {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            Applier applier = applierOf(state, 1000);
            Executor ended = task -> {
                throw new RejectedExecutionException("ended");
            };

            applier.apply(List.of(entry(1, new Command.Put(PutRequest.getDefaultInstance()), ended, outcome -> {})));

            assertThat(applier.appliedIndex()).isEqualTo(1);
        }
    }

    @Test
    void responsesOfABatchShareOneSizeLimit() throws Exception {
        Command put = new Command.Put(PutRequest.newBuilder()
                .setValue(ByteString.copyFrom(new byte[600]))
                .setPrevKv(true)
                .build());
        List<Outcome> outcomes = new ArrayList<>();
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            Applier applier = applierOf(state, 1000);

            applier.apply(List.of(
                    entry(1, put, Runnable::run, outcomes::add),
                    entry(2, put, Runnable::run, outcomes::add),
                    entry(3, put, Runnable::run, outcomes::add)));
            applier.apply(List.of(entry(4, put, Runnable::run, outcomes::add)));

            assertThat(outcomes)
                    .extracting(outcome -> outcome instanceof Outcome.Applied)
                    .containsExactly(true, true, false, true);
            assertThat(((Outcome.Unanswered) outcomes.get(2)).writtenRevision()).isEqualTo(4);
            assertThat(state.store().currentRevision()).isEqualTo(5);
        }
    }

    /** For example, two deletes of very many keys. */
    @Test
    void entriesThatTakeMuchMemoryAreNotWrittenTogether() throws Exception {
        Command large = new Command.Put(PutRequest.newBuilder()
                .setValue(ByteString.copyFrom(new byte[2 << 20]))
                .build());
        Command small = new Command.Put(PutRequest.getDefaultInstance());
        List<Integer> written = new ArrayList<>();
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            state.addListener(onPublish(changes -> written.add(changes.size())));

            Applier applier = applierOf(state, 1000);

            applier.apply(List.of(
                    entry(1, small, Runnable::run, outcome -> {}),
                    entry(2, large, Runnable::run, outcome -> {}),
                    entry(3, small, Runnable::run, outcome -> {}),
                    entry(4, large, Runnable::run, outcome -> {})));

            // The third entry is large too: its event has the previous value.
            assertThat(written).containsExactly(2, 1, 1);
            assertThat(state.appliedIndex()).isEqualTo(4);
        }
    }

    @Test
    void reportsAnApplyOnlyWhileItRuns() throws Exception {
        List<Boolean> works = new ArrayList<>();
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            Applier applier = applierOf(state, 1000);
            Command put = new Command.Put(PutRequest.getDefaultInstance());

            applier.apply(List.of(entry(1, put, Runnable::run, outcome -> {
                works.add(applier.hasWorkedFor(Duration.ZERO));
                works.add(applier.hasWorkedFor(Duration.ofHours(1)));
            })));

            assertThat(works).containsExactly(true, false);
            assertThat(applier.hasWorkedFor(Duration.ZERO)).isFalse();
        }
    }

    /** As in gRPC, a response is flushed by a task that its delivery queues, and a request is proposed by a later task. */
    @Test
    void eventsFollowTheResponseAndPrecedeTheNextRequest() throws Exception {
        EventLoop loop = new DefaultEventLoop();
        LoopContext origin = LoopContext.of(loop);
        BlockingQueue<String> order = new LinkedBlockingQueue<>();
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            state.addListener(onPublish(changes -> origin.afterResponses().execute(() -> order.add("events"))));
            Applier applier = applierOf(state, 1000);
            Command put = new Command.Put(PutRequest.getDefaultInstance());
            CommandProposal proposal = proposalOf(
                    put,
                    origin,
                    outcome -> origin.execute(() -> {
                        order.add("response");
                        origin.execute(() -> order.add("next request"));
                    }));

            applier.apply(List.of(new CommittedEntry(1, 1, proposal.data(), proposal)));
            assertThat(List.of(order.take(), order.take(), order.take()))
                    .containsExactly("response", "events", "next request");

            // Another loop's write has no response here that its events could wait for.
            applier.apply(List.of(entry(2, put, Runnable::run, outcome -> {})));
            assertThat(order.take()).isEqualTo("events");
        } finally {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    private static ChangeListener onPublish(Consumer<List<Change>> action) {
        return new ChangeListener() {
            @Override
            public void published(long revision, List<Change> changes) {
                action.accept(changes);
            }

            @Override
            public void compacted(long compactRevision) {}

            @Override
            public void reset() {}
        };
    }

    private Applier applierOf(StateMachine state, long maxAnswerBytes) {
        return new Applier(
                state,
                new OwnProposals(SELF, 64L << 20),
                new SlowApplies(Duration.ofSeconds(1)),
                metrics,
                maxAnswerBytes);
    }

    private CommittedEntry entry(long index, Command command, Executor origin, Consumer<Outcome> client) {
        CommandProposal proposal = proposalOf(command, LoopContext.shared(origin), client);
        return new CommittedEntry(index, 1, proposal.data(), proposal);
    }

    private CommandProposal proposalOf(Command command, LoopContext origin, Consumer<Outcome> client) {
        return new CommandProposal(
                ByteBuffer.wrap(CommandCodec.encode(SELF, 1, List.of(command))),
                1,
                List.of(command),
                List.of(new OutcomeListener() {
                    @Override
                    public boolean isWaiting() {
                        return true;
                    }

                    @Override
                    public void applied(Outcome outcome) {
                        client.accept(outcome);
                    }

                    @Override
                    public void failed(Throwable cause) {}
                }),
                origin,
                0,
                () -> 0,
                (failed, cause) -> {},
                new LongAdder(),
                metrics);
    }
}
