package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest.AlarmAction;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.internal.remote.CallException;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Members;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.Program;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Seeded runs of a three-member standby against three-member sources. {@code -Dstandby.rounds} makes them longer, and
 * {@code -Dstandby.sources} lists the sources: metastore, etcd, old-etcd, or paths of etcd binaries.
 */
@Timeout(1800)
class StandbyIT {
    private static final int SIZE = 3;
    private static final int REQUESTS = 60;

    private enum Fault {
        SOURCE_MEMBER,
        STANDBY_LEADER,
        COMPACTION_PAST_STANDBY,
        WHOLE_SOURCE,
        FROZEN_SOURCE_MEMBERS
    }

    @TempDir
    Path directory;

    static Stream<String> sources() {
        return Stream.of(
                System.getProperty("standby.sources", "etcd,old-etcd,metastore").split(","));
    }

    @ParameterizedTest
    @MethodSource("sources")
    void endsEqualToItsSourceAndTakesOver(String kind) throws Exception {
        long seed = Long.getLong("seed", System.nanoTime());
        System.out.println("StandbyIT source=" + kind + " seed=" + seed);
        Random random = new Random(seed);
        try (Members source = kind.equals("metastore")
                        ? LocalCluster.stopped(directory.resolve("source"), SIZE)
                        : etcd(kind, SIZE);
                LocalCluster standby =
                        LocalCluster.stopped(directory.resolve("standby"), SIZE).following(source);
                Client theirs = new Client(source.urls());
                Client ours = new Client(standby.urls())) {
            standby.flags.put(Flag.SNAPSHOT_COUNT, "50");
            source.start();
            RandomLoad load = new RandomLoad(theirs, seed);
            theirs.put("permanent", "1");
            load.run(REQUESTS);
            standby.start();
            ours.awaitVerified(1);
            theirs.enableAuth();
            for (int round = 0; round < Integer.getInteger("standby.rounds", 3); round++) {
                FutureTask<?> writes = new FutureTask<>(() -> {
                    load.run(2 * REQUESTS);
                    return null;
                });
                long trigger = theirs.revision() + random.nextInt(REQUESTS);
                new Thread(writes).start();
                Eventually.await(Client.BOUND, () -> "progress", () -> writes.isDone() || theirs.revision() >= trigger);
                switch (Fault.values()[round % Fault.values().length]) {
                    case SOURCE_MEMBER -> source.kill(random.nextInt(SIZE));
                    case STANDBY_LEADER -> standby.kill(standby.leader());
                    case COMPACTION_PAST_STANDBY -> {
                        IntStream.range(0, SIZE).forEach(standby::kill);
                        writes.get();
                        theirs.compact(theirs.put("permanent", "round " + round));
                    }
                    case FROZEN_SOURCE_MEMBERS -> {
                        writes.get();
                        for (int member = 0; member < SIZE; member++) {
                            source.freeze(member);
                            ours.awaitVerified(
                                    Eventually.answer(Client.BOUND, () -> theirs.put("permanent", "frozen")));
                            source.kill(member);
                            source.start();
                        }
                    }
                    case WHOLE_SOURCE -> {
                        IntStream.range(0, SIZE).forEach(source::kill);
                        source.start();
                    }
                }
                writes.get();
                source.start();
                standby.start();
                load.run(REQUESTS);
                long revision = theirs.revision();
                ours.await(status -> {
                    assertThat(status.getMismatchRevision()).isZero();
                    return status.getVerifiedRevision() >= revision;
                });
            }
            assertThat(ours.status().getSeeds()).isGreaterThan(1);
            Eventually.answer(Client.BOUND, () -> assertThat(digests(standby)).isSubsetOf(digests(source)));
            promoteUnderLoad(source, standby, theirs, ours);
        }
    }

    /** The members of etcd 3.4 differ, because each salts the passwords itself. */
    private List<List<Object>> digests(Members cluster) throws Exception {
        List<List<Object>> digests = new ArrayList<>();
        for (String url : cluster.urls()) {
            try (Client member = new Client(List.of(url))) {
                digests.add(member.digest(directory));
            }
        }
        return digests;
    }

    private static void promoteUnderLoad(Members source, Members standby, Client theirs, Client ours) throws Exception {
        AtomicLong acknowledged = new AtomicLong();
        FutureTask<Boolean> writer = new FutureTask<>(() -> Eventually.holds(Client.BOUND, () -> {
            try {
                acknowledged.set(theirs.put("counter", "1"));
                return false;
            } catch (CallException failure) {
                return failure.error() == EtcdError.CORRUPT;
            }
        }));
        new Thread(writer).start();
        boolean etcd = !(source instanceof LocalCluster);
        FutureTask<Throwable> staleRead = new FutureTask<>(() -> {
            Eventually.answer(Client.BOUND, () -> ours.put("first", "1"));
            Channel member = new MemberControl(((LocalCluster) source).server(0)).directChannel();
            return catchThrowable(() -> KVGrpc.newBlockingStub(member)
                    .range(RangeRequest.newBuilder()
                            .setKey(Client.bytes("first"))
                            .build()));
        });
        if (!etcd) {
            new Thread(staleRead).start();
        }
        theirs.put(Client.putOf("expires", "1").setLease(theirs.grant(RandomLoad.SHORT_TTL)));

        // An election on a loaded machine can interrupt a promotion.
        Eventually.answer(
                Client.BOUND, () -> assertThat(ours.command("promote").text()).contains("To undo the fence"));
        if (!etcd) {
            assertThat(staleRead.get())
                    .as("a read on the source after a write on the standby")
                    .hasMessageContaining(EtcdError.FENCED.text());
        }

        assertThat(writer.get()).as("the source rejects writes").isTrue();
        long last = ours.status().getSourceRevision();
        assertThat(last).isGreaterThanOrEqualTo(acknowledged.get());
        assertThat(ours.put("new", "1")).isGreaterThan(last);
        ours.await(status -> status.getVerifiedRevision() == last);
        source.kill(0);
        source.start();
        Eventually.await(
                Client.BOUND,
                () -> "leases expire after the promotion",
                () -> !ours.keys(false).contains("expires"));
        try (Client restarted = new Client(source.urls().subList(0, 1))) {
            Eventually.answer(
                    Client.BOUND,
                    () -> assertThatThrownBy(() -> restarted.put("late", "1")).hasMessage(EtcdError.CORRUPT.text()));
            assertThat(restarted.all(true).getHeader().getRevision())
                    .as("the fence also stops expiry")
                    .isEqualTo(last);

            // In etcd 3.4, a change of NOSPACE lifts the fence but leaves its alarms.
            restarted.alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE, 1);
            restarted.alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE, 1);
            awaitFence(restarted);
            restarted.disarm();
            if (etcd) {
                awaitFence(restarted);
            } else {
                assertThatThrownBy(() -> restarted.put("late", "1")).hasMessage(EtcdError.CORRUPT.text());
            }

            standby.close();
            if (etcd) {
                assertThat(restarted.command("unfence").text()).contains("etcdctl alarm disarm");
                restarted.disarm();
            } else {
                assertThat(restarted.command("unfence").exitCode()).isZero();
            }
            assertThat(restarted.put("undone", "1")).isGreaterThan(last);
        }
    }

    private static void awaitFence(Client source) throws Exception {
        Eventually.answer(
                Client.BOUND,
                () -> assertThatThrownBy(() -> source.put("late", "1")).hasMessage(EtcdError.CORRUPT.text()));
    }

    @Test
    void detectsAChangedByteInEtcdsDatabase() throws Exception {
        try (Members source = etcd("etcd", 1);
                LocalCluster standby =
                        LocalCluster.stopped(directory.resolve("standby"), 1).following(source);
                Client theirs = new Client(source.urls());
                Client ours = new Client(standby.urls())) {
            source.start();
            theirs.put("key", "planted-0");
            long revision = theirs.put("later", "1");
            standby.start();
            ours.awaitVerified(revision);
            source.kill(0);
            Path database = directory.resolve("source/m1/member/snap/db");
            Files.writeString(
                    database,
                    Files.readString(database, StandardCharsets.ISO_8859_1).replace("planted-0", "planted-1"),
                    StandardCharsets.ISO_8859_1);
            source.start();

            ours.await(status -> status.getMismatchRevision() == revision);
            ours.await(status -> status.getPreviousStatesCount() == 1);
            assertThat(ours.alarms()).extracting(AlarmMember::getAlarm).containsExactly(AlarmType.CORRUPT);
            assertThat(ours.command("promote", "--fence").text()).contains("differs from its source");
            assertThat(theirs.alarms()).isEmpty();

            long repaired = theirs.put("key", "overwritten");
            theirs.compact(repaired);
            ours.awaitVerified(repaired);
            assertThat(ours.alarms()).isEmpty();
        }
    }

    private Members etcd(String kind, int size) {
        Program program = switch (kind) {
            case "etcd" -> Binaries.etcd();
            case "old-etcd" -> Binaries.oldEtcd();
            default -> new Program("etcd", List.of(kind), Map.of());
        };
        return Members.ofProcesses(new ProcessCluster(
                program.withFlags("--bcrypt-cost=4", "--heartbeat-interval=50", "--election-timeout=500"),
                directory.resolve("source"),
                size));
    }
}
