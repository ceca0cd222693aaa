package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.EtcdError;
import io.metastore.api.log.Capacity;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.memory.ClusterLimits;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/** Members of several releases with real state machines and {@link LevelKeeper}s, on a simulated log. */
final class LevelSimulation implements AutoCloseable {
    static final int OLD = FeatureLevel.MINIMUM;

    /** The level of an imagined later release. */
    static final int NEW = OLD + 1;

    final List<Node> nodes = new ArrayList<>();

    /** Decides whether the next disk write or proposal fails. */
    BooleanSupplier fails = () -> false;

    private final List<Command> log = new ArrayList<>();
    private final List<Command> delayed = new ArrayList<>();

    /** Starts one member per supported level. A member below the minimum stays stopped, as before a full-stop upgrade. */
    LevelSimulation(int... releases) throws Exception {
        for (int release : releases) {
            nodes.add(new Node(nodes.size() + 1, release));
        }
        append(new Command.FoundCluster(nodes.stream()
                .map(node -> new Member(node.id, "m" + node.id, List.of(), List.of("http://m:2379"), false))
                .toList()));
        for (int i = 0; i < releases.length; i++) {
            if (releases[i] >= OLD) {
                assertThat(node(i).start(releases[i])).isTrue();
            }
        }
    }

    Node node(int index) {
        return nodes.get(index);
    }

    /** Adds a member that has never run. Only an initial member has a name by then. */
    Node add(String name, boolean learner) {
        Node node = new Node(nodes.size() + 1, OLD);
        nodes.add(node);
        append(new Command.AddMember(new Member(node.id, name, List.of(), List.of(), learner), 1));
        return node;
    }

    void append(Command command) {
        log.add(command);
        nodes.stream().filter(node -> node.running).forEach(Node::catchUp);
    }

    /** Commits the proposals that seemed to fail. */
    void commitDelayed() {
        delayed.forEach(this::append);
        delayed.clear();
    }

    /** Runs the keepers until they propose nothing more. */
    void settle() throws Exception {
        for (int round = 0; round < 10; round++) {
            int entries = log.size();
            for (Node node : nodes) {
                node.tick();
            }
            if (log.size() == entries) {
                return;
            }
        }
        throw new AssertionError("the members keep proposing: " + log.get(log.size() - 1));
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.state.close());
    }

    final class Node implements LevelKeeper.Host {
        final long id;
        final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.forHeap(16 << 20));
        Capacity capacity = Capacity.newBuilder().setHeapBytes(100 << 20).build();
        boolean running;

        private int mark;
        private boolean purged;
        private LevelKeeper keeper;

        private Node(long id, int mark) {
            this.id = id;
            this.mark = mark;
        }

        /** Restarts the member. Returns false if the release refuses the directory. */
        boolean start(int supportedLevel) throws StartException {
            running = false;
            commitDelayed(); // a restart takes longer than any proposal
            running = supportedLevel >= mark;
            if (running) {

                catchUp();
                keeper = new LevelKeeper(state, id, supportedLevel, capacity, this);
                keeper.startupCommands().forEach(LevelSimulation.this::append);
            }
            return running;
        }

        Levels levels() {
            return state.members().levels();
        }

        ClusterLimits limits() {
            return new ClusterLimits(state, capacity);
        }

        void hold(int level) {
            append(new Command.MergeLevels(
                    levels().withHold(level, state.appliedIndex()).toRecord()));
        }

        void tick() throws ExecutionException, InterruptedException, StartException {
            if (running && !keeper.isSettled()) {
                keeper.advance();
            }
        }

        private void catchUp() {
            for (int index = (int) state.appliedIndex() + 1; index <= log.size(); index++) {
                state.apply(log.get(index - 1), index, 1);
                state.commit(index, 1);
            }
        }

        @Override
        public int mark() {
            return mark;
        }

        @Override
        public void mark(int level) throws StartException {
            if (fails.getAsBoolean()) {
                throw new StartException("the disk is full");
            }
            assertThat(level >= mark || purged)
                    .as("the log is purged before the mark falls")
                    .isTrue();
            mark = level;
            purged = false;
        }

        @Override
        public void purgeLog() {
            purged = true;
        }

        @Override
        public void commit(Command command) throws ExecutionException {
            if (fails.getAsBoolean()) {
                delayed.add(command);
                throw new ExecutionException(EtcdError.TIMEOUT.exception());
            }
            append(command);
        }
    }
}
