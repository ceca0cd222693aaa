package io.metastore.server.internal.member.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.log.History;
import io.metastore.server.internal.member.timeline.TimelineKeeper.Applied;
import io.metastore.server.internal.member.timeline.TimelineKeeper.Start;
import io.metastore.server.internal.net.peer.TimelineClaim;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The cases that the simulation lacks: entries that are logged but not applied, restores, and data below level 4. */
class TimelineKeeperTest {
    private static final TimelineClaim A = TimelineClaim.decode("committed,a,1,0,0");
    private final FakeHost host = new FakeHost();

    @Test
    void initialMemberPresentsALoggedIdButStoresOnlyAnAppliedOne() throws IOException {
        TimelineKeeper keeper = new TimelineKeeper(host, new Start(true, true, false, false, false), null);
        keeper.store();

        assertThat(keeper.follow(() -> Optional.of(A.history()))).isTrue();
        assertThat(keeper.claim()).isEqualTo(new TimelineClaim(A.history(), false));
        assertThat(host.file).isEqualTo(TimelineClaim.pending(0));

        assertThat(keeper.follow(Optional::empty)).as("the log was truncated").isTrue();
        assertThat(keeper.claim()).isEqualTo(TimelineClaim.pending(0));

        host.applied = new Applied(A.history(), true, true);
        assertThat(keeper.follow(Optional::empty)).isTrue();
        assertThat(host.file).isEqualTo(A).isEqualTo(keeper.claim());
    }

    @Test
    void addedMemberIgnoresAReplayedIdUntilItHasCaughtUp() throws IOException {
        TimelineKeeper keeper = new TimelineKeeper(host, new Start(false, true, false, false, false), null);
        host.applied = new Applied(A.history(), true, true);

        assertThat(keeper.follow(Optional::empty)).isFalse();

        keeper.caughtUp();
        assertThat(keeper.follow(Optional::empty)).isTrue();
        assertThat(host.file).isEqualTo(A);
    }

    @Test
    void restoredMemberClaimsAndProposesItsRevision() {
        host.revision = 7;
        TimelineKeeper keeper = new TimelineKeeper(host, new Start(false, false, false, true, false), null);

        assertThat(keeper.claim()).isEqualTo(TimelineClaim.pending(7));
        assertThat(keeper.founding().map(History::getRestoredRevision)).contains(7L);
    }

    @Test
    void oldDataGetsAHistoryOnceItsClusterAndDirectoryHaveLevel4() throws IOException {
        host.file = TimelineClaim.decode("committed,b,1,0,0");
        host.applied = new Applied(null, false, false);
        TimelineKeeper keeper = new TimelineKeeper(host, new Start(true, false, false, false, false), null);
        keeper.store();
        keeper.caughtUp();
        assertThat(host.file).as("the stale file").isNull();
        assertThat(keeper.mustPropose()).isFalse();

        host.applied = new Applied(null, true, false);
        assertThat(keeper.mustPropose()).isTrue();

        host.applied = new Applied(A.history(), true, false);
        assertThat(keeper.follow(Optional::empty)).isFalse();
        assertThat(keeper.claim()).isNull();

        host.applied = new Applied(A.history(), true, true);
        assertThat(keeper.follow(Optional::empty)).isTrue();
        assertThat(host.file).isEqualTo(A);
    }

    private static final class FakeHost implements TimelineKeeper.Host {
        Applied applied = new Applied(null, true, true);
        long revision = 1;
        TimelineClaim file;

        @Override
        public Applied applied() {
            return applied;
        }

        @Override
        public boolean isJoining() {
            return false;
        }

        @Override
        public long revision() {
            return revision;
        }

        @Override
        public long randomId() {
            return 0xc;
        }

        @Override
        public long epochSeconds() {
            return 100;
        }

        @Override
        public void write(TimelineClaim claim) {
            file = claim;
        }
    }
}
