package io.metastore.raft.internal.workaround;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class CommitIndexBroadcasterTest {

    /** The other members. A round is over when the test says so. */
    private static final class Others implements CommitIndexBroadcaster.Source {

        private final Queue<Runnable> rounds = new ArrayDeque<>();
        private long agreed;
        private long told;
        private int asked;
        /** What happens while this looks who is due. */
        private Runnable meanwhile = () -> {};

        @Override
        public boolean isDue(long index) {
            boolean due = told < index;
            meanwhile.run();
            return due;
        }

        @Override
        public void send(Runnable done) {
            asked++;
            told = agreed;
            rounds.add(done);
        }
    }

    private final Others others = new Others();

    /** What the timer is to do; the test does it. */
    private final Queue<Runnable> later = new ArrayDeque<>();

    private final ScheduledExecutorService timer = (ScheduledExecutorService) Proxy.newProxyInstance(
            CommitIndexBroadcasterTest.class.getClassLoader(),
            new Class<?>[] {ScheduledExecutorService.class},
            (proxy, method, arguments) -> {
                later.add((Runnable) arguments[0]);
                return null;
            });
    private final CommitIndexBroadcaster notice = new CommitIndexBroadcaster(others, timer);

    private void agree(long index, boolean awaited) {
        others.agreed = index;
        notice.committed(index, awaited);
    }

    @Test
    void entriesThatFollowEachOtherNeedNoHeartbeats() {
        for (long index = 1; index <= 100; index++) {
            others.told = index - 1; // as each entry says it of the one before
            agree(index, false);
            if (index % 10 == 0) {
                later.remove().run();
            }
        }
        assertThat(others.asked).isZero();

        later.remove().run();
        assertThat(others.asked).as("nothing follows the last").isEqualTo(1);
        others.rounds.remove().run();
        assertThat(later).isEmpty();
    }

    @Test
    void anEntryThatAnotherMemberWaitsForIsToldWithoutWaiting() {
        agree(1, false);
        agree(2, true);
        assertThat(later).hasSize(2);
        Runnable look = later.remove();

        later.remove().run();
        assertThat(others.asked).isEqualTo(1);
        others.rounds.remove().run();

        look.run();
        assertThat(later).as("the second has its moment too").hasSize(1);
        later.remove().run();
        assertThat(others.asked).as("all is told").isEqualTo(1);
        assertThat(later).isEmpty();
    }

    @Test
    void whatIsAgreedOnDuringARoundIsToldAfterIt() {
        agree(1, true);
        later.remove().run();
        agree(2, true);
        agree(3, false);
        later.remove().run();
        assertThat(others.asked).as("one at a time").isEqualTo(1);

        others.rounds.remove().run();
        later.remove().run();
        assertThat(others.asked).isEqualTo(2);
        assertThat(others.told).isEqualTo(3);
        others.rounds.remove().run();
        assertThat(later).isEmpty();
    }

    /** Else its client would wait for the next heartbeat of jraft's. */
    @Test
    void whoTakesAnEntryAfterTheOthersIsToldThen() {
        agree(1, true);
        later.remove().run();
        others.rounds.remove().run();

        others.told = 0;
        notice.taken(1, 0);
        later.remove().run();
        assertThat(others.asked).isEqualTo(2);
        others.rounds.remove().run();

        notice.taken(1, 1);
        notice.taken(2, 1);
        assertThat(later).as("it knows, and of the second nobody does").isEmpty();
    }

    @Test
    void whatIsTakenWhileTheTimerLooksIsNotForgotten() {
        agree(1, false);
        others.told = 1;
        others.meanwhile = () -> {
            others.meanwhile = () -> {};
            others.told = 0;
            notice.taken(1, 0);
        };
        later.remove().run();
        assertThat(others.asked).isZero();

        later.remove().run();
        assertThat(others.asked).isEqualTo(1);
    }
}
