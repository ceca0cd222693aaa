package io.metastore.server.internal.member;

import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Changes the membership at random while members are down. Afterwards, a random majority of the voters must accept a write, and
 * every other member must catch up, with no background load.
 *
 * <p>Odd seeds use the memory engine: as after a crash, a restarted member has its log but not the applied state. Run more seeds
 * with {@code -Dliveness.seeds=N}, starting at {@code -Dliveness.firstSeed=S}.
 */
@Timeout(180)
@Tag("long")
class LivenessTest {

    private static final int CHANGES = 5;
    private static final int MAX_MEMBERS = 6;

    @TempDir
    Path directory;

    private final Map<String, Long> ids = new TreeMap<>();
    private final Set<String> voters = new TreeSet<>();
    private final List<String> history = new ArrayList<>();
    private LocalCluster cluster;
    private final Random random = new Random(0);

    static LongStream seeds() {
        long first = Long.getLong("liveness.firstSeed", 1);
        return LongStream.range(first, first + Long.getLong("liveness.seeds", 3));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void anyLiveMajorityAcceptsAWrite(long seed) throws Exception {
        random.setSeed(new SplittableRandom(seed).nextLong());
        start(1 + random.nextInt(4), seed % 2 == 0 ? "rocksdb" : "memory");
        try {
            for (int change = 0; change < CHANGES; change++) {
                stopOneIfQuorumRemains();
                changeMembership("added" + change);
            }
            for (int round = 0; round < 2; round++) {
                assertAvailableWith(shuffled(voters).subList(0, voters.size() / 2 + 1), random.nextBoolean());
            }
            assertAvailableWith(ids.keySet(), false);
        } catch (Exception | AssertionError failure) {
            throw new AssertionError("seed " + seed + " failed after " + history, failure);
        }
    }

    @Test
    void membersThatNeverMetElectALeaderWithoutTheirAppliedState() throws Exception {
        start(3, "memory");
        stop("m3");
        addLearner("m4");
        promote("m4");
        remove("m2");

        assertAvailableWith(List.of("m3", "m4"), true);
    }

    @Test
    void membersThatMovedElectALeaderWithAnOlderAppliedState() throws Exception {
        start(2, "rocksdb");
        List<String> names = running();
        for (String name : names) {
            stop(name);
            Files.move(stateOf(name), directory.resolve(name + "-older"));
        }
        cluster.restart(names);
        for (LocalMember member : cluster.members()) {
            String url = cluster.newPeerUrl(member.name());
            var request = Requests.updateMember(member.id(), url);
            onLeader(leader -> leader.cluster().memberUpdate(request));
            Path dataDir = directory.resolve(member.name().equals("m1") ? "m2" : "m1");
            Identity reader = new Identity(member.status().getHeader().getClusterId(), 0);
            Eventually.await(
                    LocalCluster.BOUND,
                    () -> dataDir + " has " + url,
                    () -> PeerUrlFile.in(dataDir, reader)
                            .peers()
                            .get(0)
                            .peerUrls()
                            .contains(url));
        }
        // As after a crash before the flush: the log has the new URLs, the state has the old ones.
        for (String name : names) {
            stop(name);
            Files.move(stateOf(name), directory.resolve(name + "-newer"));
            Files.move(directory.resolve(name + "-older"), stateOf(name));
        }

        assertAvailableWith(names, true);
    }

    private Path stateOf(String name) {
        return directory.resolve(name).resolve("member/state");
    }

    private void start(int size, String engine) throws Exception {
        cluster = new LocalCluster(
                directory,
                size,
                Map.of(Flag.STRICT_RECONFIG_CHECK, "false", Flag.MAX_LEARNERS, "5", Flag.STORAGE_ENGINE, engine));
        cluster.members().forEach(member -> ids.put(member.name(), member.id()));
        voters.addAll(ids.keySet());
        history.add("start " + voters);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void assertAvailableWith(Collection<String> live, boolean restartAll) throws Exception {
        shuffled(running()).stream()
                .filter(name -> restartAll || !live.contains(name))
                .forEach(this::stop);
        history.add("write with " + live);
        cluster.restart(live.stream().filter(name -> !running().contains(name)).toList());
        String key = "key" + history.size();
        onLeader(leader -> leader.put(key));
        for (LocalMember member : cluster.members()) {
            Eventually.await(LocalCluster.BOUND, () -> member.name() + " has the write", () -> member.hasLocally(key));
        }
    }

    private void stopOneIfQuorumRemains() {
        String name = shuffled(running()).get(0);
        if (liveVotersExcept(name) > voters.size() / 2 && random.nextBoolean()) {
            stop(name);
        }
    }

    private void changeMembership(String newName) throws Exception {
        String name = shuffled(ids.keySet()).get(0);
        int remainingVoters = voters.size() - (voters.contains(name) ? 1 : 0);
        boolean full = ids.size() == MAX_MEMBERS;
        if (!voters.contains(name) && running().contains(name)) {
            promote(name);
        } else if (liveVotersExcept(name) > remainingVoters / 2 && (full || random.nextBoolean())) {
            remove(name);
        } else if (!full) {
            addLearner(newName);
            if (random.nextInt(3) > 0) {
                promote(newName);
            }
        }
    }

    private void addLearner(String name) throws Exception {
        history.add("add " + name);
        var request = Requests.addMember(cluster.newPeerUrl(name), true);
        change(leader -> leader.cluster().memberAdd(request), "Peer URLs already exists");
        ids.put(name, cluster.join(name).id());
    }

    private void promote(String name) throws Exception {
        history.add("promote " + name);
        var request = MemberPromoteRequest.newBuilder().setID(ids.get(name)).build();
        change(leader -> leader.cluster().memberPromote(request), "etcdserver: can only promote a learner member");
        voters.add(name);
    }

    private void remove(String name) throws Exception {
        history.add("remove " + name);
        var request = MemberRemoveRequest.newBuilder().setID(ids.remove(name)).build();
        change(leader -> leader.cluster().memberRemove(request), "member not found");
        voters.remove(name);
        stop(name);
        cluster.forget(name);
    }

    /** @param alreadyDone the error for a retry of a request that took effect */
    private void change(Consumer<LocalMember> request, String alreadyDone) throws Exception {
        onLeader(leader -> {
            try {
                request.accept(leader);
            } catch (StatusRuntimeException e) {
                if (!e.getMessage().endsWith(alreadyDone)) {
                    throw e;
                }
            }
        });
    }

    private void onLeader(Consumer<LocalMember> request) throws Exception {
        Eventually.answer(LocalCluster.BOUND, () -> {
            request.accept(cluster.awaitLeader());
            return true;
        });
    }

    private void stop(String name) {
        history.add("stop " + name);
        cluster.members().stream()
                .filter(member -> member.name().equals(name))
                .findAny()
                .ifPresent(cluster::stop);
    }

    private List<String> running() {
        return cluster.members().stream().map(LocalMember::name).sorted().toList();
    }

    private long liveVotersExcept(String name) {
        return running().stream()
                .filter(other -> voters.contains(other) && !other.equals(name))
                .count();
    }

    private List<String> shuffled(Collection<String> names) {
        List<String> list = new ArrayList<>(names);
        Collections.shuffle(list, random);
        return list;
    }
}
