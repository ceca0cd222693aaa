package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeImpl;
import io.metastore.raft.CounterMachine.Add;
import io.metastore.raft.internal.runtime.PeerIds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/** Members of one group in one JVM, each with a counter that survives its restarts. */
public final class LocalGroup implements AutoCloseable {

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

    public final InProcessNetwork network = new InProcessNetwork();
    public PeerTransport transport = network;
    LongFunction<RaftObserver> observers = id -> RaftObserver.NONE;
    public final Queue<String> fatal = new ConcurrentLinkedQueue<>();
    private final Path dir;
    private final List<Long> ids = new ArrayList<>();
    private final Map<Long, CounterMachine> machines = new TreeMap<>();
    private final Map<Long, RaftNode> nodes = new TreeMap<>();
    public Duration electionTimeout = Duration.ofMillis(500);
    Duration heartbeatInterval = Duration.ofMillis(50);
    long snapshotEvery;
    long snapshotEveryBytes;
    long acknowledged;
    long unknown;

    public LocalGroup(Path dir, int members) {
        this.dir = dir;
        for (int id = 1; id <= members; id++) {
            ids.add((long) id);
            machines.put((long) id, new CounterMachine());
        }
    }

    public RaftConfig config(long id) {
        return RaftConfig.of("local", id, ids, dirOf(id), transport)
                .withSegmentBytes(256 << 10)
                .withTimeouts(electionTimeout, heartbeatInterval)
                .withReadTimeout(Duration.ofSeconds(1))
                .withSnapshotEvery(snapshotEvery, snapshotEveryBytes)
                .withSnapshotBytesPerSecond(RaftConfig.MIN_SNAPSHOT_RATE);
    }

    Path dirOf(long id) {
        return dir.resolve("member" + id);
    }

    public LocalGroup startAll() throws RaftStartException {
        for (long id : machines.keySet()) {
            start(id);
        }
        return this;
    }

    RaftNode start(long id) throws RaftStartException {
        RaftNode node = RaftNode.start(
                config(id),
                machine(id),
                (description, cause) -> fatal.add(id + ": " + description),
                observers.apply(id));
        nodes.put(id, node);
        return node;
    }

    void stop(long id) {
        nodes.remove(id).close();
    }

    public CounterMachine machine(long id) {
        return machines.get(id);
    }

    void forget(long id) {
        run(id, new CounterMachine());
    }

    /** Sets the state machine that a member uses at its next start. */
    public void run(long id, CounterMachine machine) {
        machines.put(id, machine);
    }

    public RaftNode node(long id) {
        return nodes.get(id);
    }

    /** The jraft node inside a running member. */
    NodeImpl jraft(long id) {
        return (NodeImpl) NodeManager.getInstance().get("local", PeerIds.of(id));
    }

    /** Changes the configuration and waits until that is committed. */
    void change(long leader, Set<Long> voters, Set<Long> learners) throws Exception {
        node(leader).changeMembers(new RaftMembers(voters, learners)).get();
    }

    Map<Long, RaftNode> running() {
        return nodes;
    }

    /** Waits until all running members follow the same ready leader, and returns its ID. */
    public long awaitLeader() {
        long[] leader = new long[1];
        eventually("all members to agree on a leader", () -> {
            List<Long> leaders = nodes.values().stream()
                    .map(node -> node.leadership().leaderMemberId())
                    .distinct()
                    .toList();
            leader[0] = leaders.get(0);
            RaftNode node = nodes.get(leader[0]);
            return leaders.size() == 1 && node != null && node.leadership().ready();
        });
        return leader[0];
    }

    public long awaitFollower() {
        long leader = awaitLeader();
        return nodes.keySet().stream().filter(id -> id != leader).findFirst().orElseThrow();
    }

    /** Proposes {@code number} on the leader and waits for the sum. */
    long add(long number) throws Exception {
        return add(awaitLeader(), number);
    }

    long add(long member, long number) throws Exception {
        Add add = new Add(number);
        node(member).propose(add);
        long sum = add.sum.get(20, TimeUnit.SECONDS);
        acknowledged += number;
        return sum;
    }

    /** Adds 1, {@code entries} times. Retries proposals that are rejected or have an unknown outcome. */
    void addMany(int entries) throws Exception {
        int missing = entries;
        while (missing > 0) {
            RaftNode leader = node(awaitLeader());
            List<Add> adds = new ArrayList<>();
            for (int i = 0; i < missing; i++) {
                Add add = new Add(1);
                adds.add(add);
                leader.propose(add);
            }
            for (Add add : adds) {
                try {
                    add.sum.get(20, TimeUnit.SECONDS);
                    acknowledged++;
                    missing--;
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof RaftException.Refused)) {
                        unknown++;
                    }
                }
            }
        }
    }

    /**
     * Waits until all running members have the same sum. It must include each acknowledged proposal once, and may
     * include those with an unknown outcome.
     */
    public void awaitAgreement() throws Exception {
        addMany(1);
        eventually("agreement", () -> {
            List<Long> sums = nodes.keySet().stream()
                    .map(id -> machine(id).sum())
                    .distinct()
                    .toList();
            return sums.size() == 1 && sums.get(0) >= acknowledged;
        });
        assertThat(machine(awaitLeader()).sum()).isBetween(acknowledged, acknowledged + unknown);
    }

    /** The sum as a linearizable read at {@code member} sees it. */
    public CompletableFuture<Long> read(long member) {
        CompletableFuture<Long> sum = new CompletableFuture<>();
        node(member).reads().pass(() -> sum.complete(machine(member).sum()), sum::completeExceptionally);
        return sum;
    }

    public static void eventually(String description, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime())
                    .as("timed out waiting for: " + description)
                    .isLessThan(deadline);
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Override
    public void close() {
        network.cut((from, to) -> false);
        nodes.values().forEach(RaftNode::close);
    }
}
