package io.metastore.server.internal.member.running;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class MemberRemovalMonitorTest {

    private static final long SELF = 1;

    private final Set<Long> removed = new HashSet<>();
    private final Set<Long> needed = new HashSet<>(Set.of(1L, 2L, 3L));
    private final List<Long> kept = new ArrayList<>();
    private final List<Long> cutOff = new ArrayList<>();
    private final AtomicBoolean lastVoter = new AtomicBoolean();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final MemberRemovalMonitor monitor = new MemberRemovalMonitor(SELF, new FakeHost());

    private final class FakeHost implements MemberRemovalMonitor.Host {
        @Override
        public Set<Long> removed() {
            return removed;
        }

        @Override
        public boolean isNeeded(long member) {
            return needed.contains(member);
        }

        @Override
        public boolean isLastVoter() {
            return lastVoter.get();
        }

        @Override
        public void keep(long member) {
            kept.add(member);
        }

        @Override
        public void disconnect(long member) {
            cutOff.add(member);
        }

        @Override
        public void stop() {
            stopped.set(true);
        }
    }

    @Test
    void removedPeerIsDisconnectedOnceRaftNoLongerNeedsIt() {
        removed.add(2L);
        monitor.tick();
        assertThat(kept).containsExactly(2L);
        assertThat(cutOff).isEmpty();

        needed.remove(2L);
        monitor.tick();
        monitor.tick();
        assertThat(cutOff).containsExactly(2L);
    }

    @Test
    void removedMemberRunsUntilRaftNoLongerNeedsIt() {
        removed.add(SELF);
        monitor.tick();
        assertThat(stopped).isFalse();

        needed.remove(SELF);
        monitor.tick();
        assertThat(stopped).isTrue();
    }

    /** Otherwise the remaining members would have no leader and never get the data that only this member has. */
    @Test
    void soleVoterRunsUntilThereIsAnotherVoter() {
        removed.add(SELF);
        needed.remove(SELF);
        lastVoter.set(true);
        monitor.tick();
        assertThat(stopped).isFalse();

        lastVoter.set(false);
        monitor.tick();
        assertThat(stopped).isTrue();
    }

    /** Sending a large snapshot takes over a minute, and the newly promoted voter still needs this member. */
    @Test
    void soleVoterKeepsRunningWithoutATimeLimit() {
        removed.add(SELF);
        lastVoter.set(true);
        for (int tick = 0; tick <= MemberRemovalMonitor.TIMEOUT_TICKS; tick++) {
            monitor.tick();
        }
        assertThat(stopped).isFalse();

        lastVoter.set(false);
        monitor.tick();
        assertThat(stopped).isFalse();

        needed.remove(SELF);
        monitor.tick();
        assertThat(stopped).isTrue();
    }

    @Test
    void removedMemberEventuallyStops() {
        removed.add(SELF);
        for (int tick = 1; tick < MemberRemovalMonitor.TIMEOUT_TICKS; tick++) {
            monitor.tick();
        }
        assertThat(stopped).isFalse();

        monitor.tick();
        assertThat(stopped).isTrue();
    }
}
