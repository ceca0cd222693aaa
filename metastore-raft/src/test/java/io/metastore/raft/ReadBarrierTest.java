package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.raft.internal.runtime.ReadIndexSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
@Tag("long")
class ReadBarrierTest {

    private record IndexRequest(LongConsumer found, Consumer<String> failed) {}

    /** Records ReadIndex requests, so that the test can respond to them. */
    private static final class Quorum implements ReadIndexSource {

        final List<IndexRequest> requests = new CopyOnWriteArrayList<>();
        volatile boolean soleVoter;
        volatile boolean isLeader = true;
        volatile long applied = 10;
        volatile Runnable whileLookingUp = () -> {};

        @Override
        public boolean passesAtOnce() {
            return soleVoter;
        }

        @Override
        public void findIndex(LongConsumer found, Consumer<String> failed) {
            requests.add(new IndexRequest(found, failed));
        }

        @Override
        public long appliedIndex() {
            whileLookingUp.run();
            return applied;
        }

        @Override
        public long lastLogIndex() {
            return 12;
        }

        @Override
        public boolean leads() {
            return isLeader;
        }
    }

    private final Quorum quorum = new Quorum();
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
    private ReadBarrier barrier = new ReadBarrier(quorum, timer, TimeUnit.HOURS.toNanos(1), TimeUnit.HOURS.toNanos(1));

    /** Sets short timeouts. Only timeout tests use them, so that a busy machine cannot fail the other tests. */
    private void useShortTimeouts() {
        barrier = new ReadBarrier(quorum, timer, TimeUnit.SECONDS.toNanos(2), TimeUnit.MILLISECONDS.toNanos(300));
    }

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    private CompletableFuture<Void> read() {
        CompletableFuture<Void> passed = new CompletableFuture<>();
        barrier.pass(() -> passed.complete(null), passed::completeExceptionally);
        return passed;
    }

    @Test
    void soleVoterServesReadsOnTheCallingThread() {
        assertThat(barrier.isOpen()).isFalse();
        quorum.soleVoter = true;
        assertThat(barrier.isOpen()).isTrue();
        assertThat(read()).isDone();
        assertThat(quorum.requests).isEmpty();
    }

    @Test
    void drainWaitsForTheLocalLogWithoutAQuorum() throws Exception {
        CompletableFuture<Void> drained = barrier.drainLog();
        assertThat(drained).isNotDone();

        quorum.applied = 12;
        barrier.applied(12);

        drained.get(10, TimeUnit.SECONDS);
        assertThat(quorum.requests).isEmpty();
    }

    @Test
    void drainCompletesIfTheEntriesNeverCommit() {
        useShortTimeouts();

        assertThat(barrier.drainLog()).succeedsWithin(10, TimeUnit.SECONDS);
    }

    @Test
    void passesWhenTheReadIndexIsAlreadyApplied() {
        CompletableFuture<Void> read = read();
        assertThat(read).isNotDone();
        quorum.requests.get(0).found.accept(10);
        assertThat(read).isDone();
    }

    @Test
    void catchUpIgnoresTheReadTimeout() throws Exception {
        barrier = new ReadBarrier(quorum, timer, TimeUnit.SECONDS.toNanos(1), TimeUnit.HOURS.toNanos(1));
        CompletableFuture<Void> caughtUp = barrier.catchUp();
        quorum.requests.get(0).found.accept(20);
        assertThatThrownBy(read()::get).hasMessageContaining("in time");
        assertThat(caughtUp).isNotDone();

        quorum.applied = 20;

        caughtUp.get();
    }

    @Test
    void catchUpFailsOnClose() {
        CompletableFuture<Void> caughtUp = barrier.catchUp();
        barrier.close();
        assertThat(caughtUp).isCompletedExceptionally();
    }

    @Test
    void readsThatArriveDuringARoundShareTheNextOne() {
        CompletableFuture<Void> first = read();
        CompletableFuture<Void> second = read();
        CompletableFuture<Void> third = read();
        assertThat(quorum.requests).as("one round at a time").hasSize(1);

        quorum.requests.get(0).found.accept(10);
        assertThat(first).isDone();
        assertThat(second).as("came after the round had begun").isNotDone();
        assertThat(quorum.requests).hasSize(2);

        quorum.requests.get(1).found.accept(10);
        assertThat(second).isDone();
        assertThat(third).isDone();
        assertThat(quorum.requests).hasSize(2);
    }

    @Test
    void waitsUntilTheReadIndexIsApplied() throws Exception {
        CompletableFuture<Void> read = read();
        quorum.requests.get(0).found.accept(12);
        assertThat(read).isNotDone();
        quorum.applied = 11;
        barrier.applied(11);
        assertThat(read).isNotDone();
        quorum.applied = 12;
        barrier.applied(12);
        read.get(10, TimeUnit.SECONDS);
    }

    private CompletableFuture<Void> confirmLead() {
        CompletableFuture<Void> confirmed = new CompletableFuture<>();
        barrier.confirmLead(() -> confirmed.complete(null), confirmed::completeExceptionally);
        return confirmed;
    }

    @Test
    void confirmsLeadershipWithoutWaitingForApply() {
        CompletableFuture<Void> confirmed = confirmLead();
        assertThat(confirmed).isNotDone();
        quorum.requests.get(0).found.accept(12);
        assertThat(confirmed).isCompleted();
    }

    /** A client renews thousands of leases one after another. */
    @Test
    void reusesARoundForLeadershipChecksButNotForReads() {
        List<String> results = new CopyOnWriteArrayList<>();
        barrier.confirmLead(() -> results.add("first"), cause -> results.add("failed"));
        assertThat(results).isEmpty();
        quorum.requests.get(0).found.accept(10);

        barrier.confirmLead(() -> results.add("second"), cause -> results.add("failed"));
        assertThat(results).containsExactly("first", "second");
        assertThat(quorum.requests).hasSize(1);

        barrier.pass(() -> results.add("read"), cause -> results.add("failed"));
        assertThat(results).doesNotContain("read");
        assertThat(quorum.requests).hasSize(2);
    }

    /** A ReadIndex response can also come from the new leader. */
    @Test
    void doesNotConfirmLostLeadership() {
        CompletableFuture<Void> confirmed = confirmLead();
        quorum.isLeader = false;
        quorum.requests.get(0).found.accept(12);
        assertThat(confirmed).isCompletedExceptionally();
    }

    @Test
    void countsConsecutiveFailuresOnceAndCountsSlowRounds() {
        useShortTimeouts();
        var unused = read();
        for (int failed = 0; failed < 3; failed++) {
            int round = failed;
            eventually("the request is retried", () -> quorum.requests.size() > round);
            quorum.requests.get(round).failed.accept("no leader");
        }
        assertThat(barrier.failures()).isEqualTo(1);

        eventually("a round to time out", () -> barrier.slowRounds() > 0);
    }

    /** jraft reports a failed round while holding a lock that it also takes to return the applied index. */
    @Test
    void readsTheAppliedIndexWithoutHoldingTheBarrierLock() throws Exception {
        CompletableFuture<Boolean> results = new CompletableFuture<>();
        CompletableFuture<Void> read = read();
        quorum.whileLookingUp = () -> results.complete(
                completesSoon(() -> quorum.requests.get(0).failed.accept("not yet")));
        assertThat(results.get(10, TimeUnit.SECONDS)).as("by the sweep").isTrue();

        quorum.whileLookingUp = () -> {};
        eventually("a second round", () -> quorum.requests.size() == 2);
        List<Boolean> whileFound = new CopyOnWriteArrayList<>();
        quorum.whileLookingUp = () -> whileFound.add(completesSoon(this::read));
        quorum.requests.get(1).found.accept(10);
        assertThat(whileFound).as("when the index is found").isNotEmpty().doesNotContain(false);
        assertThat(read).isDone();
    }

    /** Runs the task on another thread and returns whether it completes within three seconds. */
    private static boolean completesSoon(Runnable task) {
        try {
            CompletableFuture.runAsync(task, Executors.newSingleThreadExecutor())
                    .get(3, TimeUnit.SECONDS);
            return true;
        } catch (TimeoutException stuck) {
            return false;
        } catch (ExecutionException | InterruptedException unexpected) {
            throw new IllegalStateException(unexpected);
        }
    }

    @Test
    void detectsAnIndexAppliedWithoutNotification() throws Exception {
        CompletableFuture<Void> read = read();
        quorum.requests.get(0).found.accept(12);
        quorum.applied = 13;
        read.get(10, TimeUnit.SECONDS);
    }

    @Test
    void retriesAFailedRound() throws Exception {
        CompletableFuture<Void> read = read();
        quorum.requests.get(0).failed.accept("no leader");
        eventually("second round", () -> quorum.requests.size() == 2);
        assertThat(read).isNotDone();
        quorum.requests.get(1).found.accept(10);
        read.get(10, TimeUnit.SECONDS);
    }

    @Test
    void retriesARoundThatTimesOut() {
        useShortTimeouts();
        CompletableFuture<Void> read = read();
        eventually("second round", () -> quorum.requests.size() > 1);
        quorum.requests.get(0).found.accept(5);
        assertThat(read).as("the late response is ignored").isNotDone();
        eventually("a response before the timeout", () -> {
            quorum.requests.get(quorum.requests.size() - 1).found.accept(10);
            return read.isDone();
        });
        assertThat(read).isCompleted();
    }

    @Test
    void failsAReadOnTimeout() {
        useShortTimeouts();
        CompletableFuture<Void> pendingRead = read();
        CompletableFuture<Void> behind = read();
        assertThatThrownBy(() -> pendingRead.get(10, TimeUnit.SECONDS))
                .cause()
                .isInstanceOf(RaftException.Refused.class);
        assertThatThrownBy(() -> behind.get(10, TimeUnit.SECONDS)).cause().isInstanceOf(RaftException.Refused.class);
    }

    @Test
    void failsAReadWhoseIndexIsNotAppliedInTime() {
        useShortTimeouts();
        CompletableFuture<Void> read = read();
        quorum.requests.get(0).found.accept(100);
        assertThatThrownBy(() -> read.get(10, TimeUnit.SECONDS)).cause().isInstanceOf(RaftException.Refused.class);
    }

    @Test
    void closeFailsAllReads() {
        List<CompletableFuture<Void>> reads = new ArrayList<>();
        reads.add(read());
        quorum.requests.get(0).found.accept(100);
        reads.add(read());
        reads.add(read());
        barrier.close();
        reads.add(read());
        assertThat(reads).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void continuesWhenAReadCallbackThrows() {
        barrier.pass(
                () -> {
                    throw new IllegalStateException("injected failure");
                },
                cause -> {});
        CompletableFuture<Void> other = read();
        quorum.requests.get(0).found.accept(10);
        quorum.requests.get(1).found.accept(10);
        assertThat(other).isDone();
    }

    @Test
    void closeFailsRemainingReadsWhenACallbackThrows() {
        barrier.pass(() -> {}, cause -> {
            throw new IllegalStateException("injected callback failure");
        });
        CompletableFuture<Void> other = read();

        barrier.close();

        assertThat(other).isCompletedExceptionally();
    }

    @Test
    void confirmationIsNotReusedAfterADisconnect() {
        barrier.confirmLead(() -> {}, cause -> {});
        barrier.forgetConfirmation();
        quorum.requests.get(0).found.accept(10);
        barrier.confirmLead(() -> {}, cause -> {});
        quorum.requests.get(1).found.accept(10);
        barrier.forgetConfirmation();
        barrier.confirmLead(() -> {}, cause -> {});

        assertThat(quorum.requests).hasSize(3);
    }
}
