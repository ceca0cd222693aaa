package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.standby.PreviousState;
import io.metastore.api.standby.PromoteRequest;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.api.standby.StandbyStatusResponse.State;
import io.metastore.internal.remote.CallException;
import io.metastore.server.process.Condition;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Requests;
import io.metastore.server.process.mistakes.MistakeRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Mixes an operator's mistakes with crashes, on a packaged standby of etcd. A standby that has stopped or was promoted is
 * replaced before the next step. {@code -Dmistakes.members} sets its size; see also {@link MistakeRun}.
 */
@Timeout(7200)
class StandbyMistakesIT {
    private static final String FOREIGN = "foreign";
    private static final String HEARTBEAT = "heartbeat";

    @TempDir
    Path directory;

    private final MistakeRun run = new MistakeRun("StandbyMistakesIT", 1);
    private final Random random = run.random();

    /** The keys that the standby had before the step. No client deletes them. */
    private List<String> copied;

    private Condition condition;
    private Sites sites;
    private Path olderSource;
    private long sourceClusterId;
    private boolean needsNewSites = true;
    private int counter;

    @AfterEach
    void stop() {
        if (sites != null) {
            sites.close();
        }
    }

    @ParameterizedTest
    @MethodSource("io.metastore.server.process.Condition#requested")
    void noMistakeLosesDataOrLeavesTwoWritableClusters(Condition requested) {
        condition = requested;
        System.out.println("condition " + condition);
        step("crash", this::crash);
        step("restore-source", () -> restoreSource(true));
        step("restore-source-without-trace", () -> restoreSource(false));
        step("wipe-source", this::wipeSource);
        step("replace-source", this::replaceSource);
        step("swap-addresses", this::swapAddresses);
        step("force-with-wrong-flags", this::forceWithWrongFlags);
        step("force-after-loss", this::forceAfterLoss);
        step("force-after-power-loss", this::forceAfterPowerLoss);
        step("drop-flags-while-locked", this::dropFlagsWhileLocked);
        step("crash-during-promotion", this::crashDuringPromotion);
        step("disarm-after-promotion", this::disarmAfterPromotion);
        step("return-after-force", this::returnAfterForce);
        run.rule("every copied key is served or restorable", this::requireCopiedKeys)
                .rule("nothing comes from another cluster", this::requireOneSource)
                .rule("exactly one cluster takes writes", this::requireOneWritable)
                .run(4);
    }

    private void step(String name, MistakeRun.Action mistake) {
        run.step(name, () -> {
            prepare();
            mistake.run();
        });
    }

    private void prepare() throws Exception {
        if (needsNewSites || sites.ours.status().getState() == State.PROMOTED) {
            stop();
            sites = new Sites(
                    directory.resolve("sites" + counter),
                    Integer.getInteger("mistakes.members", 1),
                    random.nextBoolean() ? "rocksdb" : "memory",
                    condition);
            sites.source.start();
            needsNewSites = false;
        }
        sites.follow();
        write(HEARTBEAT);
        olderSource = sites.saveSource();
        for (int i = 5 + random.nextInt(20); i > 0; i--) {
            write("order" + counter++);
        }
        sites.ours.awaitVerified(sites.theirs.revision());
        copied = sites.ours.keys(false);
        sourceClusterId = sites.ours.status().getSourceClusterId();
    }

    private void crash() throws Exception {
        if (random.nextBoolean()) {
            sites.source.kill();
            sites.source.start();
        }
        sites.standby.member(random.nextInt(sites.standby.members().size())).kill();
        advance(HEARTBEAT, sites.theirs.revision() + 5, random.nextBoolean());
        sites.follow();
        sites.ours.awaitVerified(sites.theirs.revision());
    }

    private void restoreSource(boolean leavesTrace) throws Exception {
        long revision = loseSourceData();
        sites.restore(sites.source, olderSource);
        if (leavesTrace) {
            advance(HEARTBEAT, revision + 5, true);
        } else {
            advanceWithoutTrace(revision + 5);
        }
        assertThat(resume()).isEqualTo(leavesTrace ? State.STOPPED : State.FOLLOWING);
    }

    private void wipeSource() throws Exception {
        long revision = loseSourceData();
        sites.source.start();
        if (random.nextBoolean()) {
            advance(FOREIGN, revision - 2 + random.nextInt(8), random.nextBoolean());
        } else {
            advanceWithoutTrace(revision + 5);
        }
        resume();
    }

    private void replaceSource() throws Exception {
        long revision = loseSourceData();
        sites.restore(sites.source, olderSource, "--initial-cluster-token=other");
        advance(FOREIGN, revision + 5, random.nextBoolean());
        assertThat(resume()).isEqualTo(State.STOPPED);
    }

    private void swapAddresses() {
        try (ProcessMember other = sites.newEtcd().start();
                Client stranger = new Client(List.of(other.clientUrl()))) {
            stranger.put(FOREIGN, "1");
            if (random.nextBoolean()) {
                stranger.enableAuth();
            }
            sites.runStandby("--standby-of=" + other.clientUrl());
            sites.ours.await(status -> status.getState() == State.STOPPED);
            sites.ours.command("promote", "--fence", "--timeout=1s");
            sites.ours.command("promote", "--force");
            assertThat(stranger.alarms()).isEmpty();
        }
    }

    private void forceWithWrongFlags() {
        switch (random.nextInt(3)) {
            case 0 -> sites.runStandby();
            case 1 -> sites.runStandby("--standby-of=https://" + sites.source.endpoint());
            default -> sites.runStandby("--standby-of=127.0.0.1:" + FreePorts.next());
        }
        sites.ours.command("promote", "--force");
    }

    private void forceAfterLoss() throws Exception {
        sites.source.kill();
        force();
    }

    @SuppressWarnings("try") // the port only has to stay open
    private void forceAfterPowerLoss() throws Exception {
        sites.source.kill();
        try (var unused = SilentPort.at(String.valueOf(sites.source.clientUrl()))) {
            force();
        }
    }

    private void force() throws Exception {
        if (random.nextBoolean()) {
            sites.runStandby();
        }
        Eventually.answer(
                Client.BOUND,
                () -> assertThat(sites.ours.command("promote", "--force").text())
                        .containsIgnoringCase("promoted at"));
    }

    private void dropFlagsWhileLocked() throws Exception {
        sites.killStandby();
        sites.theirs.enableAuth();
        sites.follow();
        Eventually.await(Client.BOUND, () -> "the standby enables auth", this::deniesAnonymousReads);
        sites.runStandby();
        assertThat(deniesAnonymousReads())
                .as("auth stays enabled without the flags")
                .isTrue();

        Path password = Files.writeString(directory.resolve("password"), Client.PASSWORD);
        sites.runStandby(
                "--standby-of=" + sites.source.clientUrl(),
                "--standby-user=root",
                "--standby-password-file=" + password);
        sites.ours.awaitVerified(write(HEARTBEAT));
        needsNewSites = true;
    }

    private void crashDuringPromotion() {
        ManagedChannel channel = sites.standby.member(0).channel();
        try {
            Future<?> promotion = StandbyGrpc.newFutureStub(channel)
                    .withDeadlineAfter(Client.BOUND)
                    .promote(PromoteRequest.newBuilder().setFence(true).build());
            // Without a pause, because the fence precedes the promotion by milliseconds.
            while (!promotion.isDone() && sites.theirs.alarms().isEmpty()) {
                Thread.onSpinWait();
            }
            sites.killStandby();
        } finally {
            channel.shutdownNow();
        }
        sites.follow();
    }

    private void disarmAfterPromotion() throws Exception {
        Eventually.answer(
                Client.BOUND,
                () -> assertThat(sites.ours.command("promote").exitCode()).isZero());
        sites.theirs.disarm();
        awaitFence();
    }

    private void returnAfterForce() throws Exception {
        sites.source.kill();
        force();
        sites.follow();
        sites.source.start();
        awaitFence();
    }

    /** No software can stop the source before the promoted cluster has reached it. */
    private void awaitFence() throws Exception {
        Eventually.answer(
                Client.BOUND,
                () -> assertThat(takesWrites(sites.ours, EtcdError.STANDBY)
                                && !takesWrites(sites.theirs, EtcdError.CORRUPT))
                        .isTrue());
    }

    private long loseSourceData() throws IOException {
        long revision = sites.theirs.revision();
        sites.killStandby();
        Sites.wipe(sites.source);
        return revision;
    }

    /** Starts the standby, perhaps crashes it while it decides, and returns its decision. */
    private State resume() {
        sites.follow();
        if (random.nextInt(4) == 0) {
            sites.killStandby();
            sites.follow();
        }
        AtomicReference<State> decision = new AtomicReference<>();
        sites.ours.await(status -> {
            decision.set(status.getState());
            return status.getState() == State.STOPPED || status.getState() == State.FOLLOWING;
        });
        needsNewSites = decision.get() == State.STOPPED;
        return decision.get();
    }

    private void advance(String key, long target, boolean compacts) throws Exception {
        long revision;
        do {
            revision = write(key);
        } while (revision < target);
        if (compacts) {
            sites.theirs.compact(revision);
        }
    }

    /** Leaves no record that could contradict the standby's history. */
    private void advanceWithoutTrace(long target) throws Exception {
        advance("scratch", target, false);
        sites.theirs.call(
                KVGrpc.getDeleteRangeMethod(),
                DeleteRangeRequest.newBuilder().setKey(Client.bytes("scratch")).build());
        sites.theirs.call(KVGrpc.getCompactMethod(), Requests.compact(write("order" + counter++), true));
    }

    private long write(String key) throws Exception {
        return Eventually.answer(Client.BOUND, () -> sites.theirs.put(key, "v"));
    }

    private boolean deniesAnonymousReads() {
        ManagedChannel channel = sites.standby.member(0).channel();
        try {
            KVGrpc.newBlockingStub(channel)
                    .range(RangeRequest.newBuilder()
                            .setKey(Client.bytes(HEARTBEAT))
                            .setSerializable(true)
                            .build());
            return false;
        } catch (StatusRuntimeException failure) {
            return CallException.from(failure).error() == EtcdError.USER_EMPTY;
        } finally {
            channel.shutdownNow();
        }
    }

    private void requireCopiedKeys() throws Exception {
        if (!sites.ours.keys(true).containsAll(copied)) {
            Eventually.answer(Client.BOUND, () -> {
                List<PreviousState> saved = sites.ours.status().getPreviousStatesList();
                assertThat(saved)
                        .as("previous states of a standby that has dropped keys")
                        .isNotEmpty();
                return assertThat(
                                sites.keysIn(Path.of(saved.get(saved.size() - 1).getPath())))
                        .containsAll(copied);
            });
        }
    }

    private void requireOneSource() {
        assertThat(sites.ours.keys(true)).doesNotContain(FOREIGN);
        assertThat(sites.ours.status().getSourceClusterId()).isEqualTo(sourceClusterId);
    }

    private void requireOneWritable() {
        Eventually.await(Client.BOUND, () -> "one of the clusters takes writes", () -> {
            boolean standby = takesWrites(sites.ours, EtcdError.STANDBY);
            boolean source = sites.source.isAlive() && takesWrites(sites.theirs, EtcdError.CORRUPT);
            assertThat(standby && source).as("both clusters take writes").isFalse();
            return standby || source;
        });
    }

    private static boolean takesWrites(Client cluster, EtcdError refusal) {
        try {
            cluster.put(HEARTBEAT, "v");
            return true;
        } catch (CallException failure) {
            if (failure.error() != refusal) {
                throw failure;
            }
            return false;
        }
    }
}
