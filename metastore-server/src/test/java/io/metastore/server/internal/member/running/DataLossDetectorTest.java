package io.metastore.server.internal.member.running;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.MemoryEngine;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class DataLossDetectorTest {

    private final MemoryEngine engine = new MemoryEngine();
    private final MemberStore store = new MemberStore(engine);
    private final AtomicLong clock = new AtomicLong();
    private final AtomicInteger losses = new AtomicInteger();

    private DataLossDetector newDetector(boolean served, boolean soleInitialMember) {
        return new DataLossDetector(store, served, soleInitialMember, true, clock::get, losses::incrementAndGet);
    }

    private DataLossDetector restartInitialMember() {
        return new DataLossDetector(store, true, true, false, clock::get, losses::incrementAndGet);
    }

    private void put(long id) {
        EngineBatch batch = engine.newBatch();
        store.put(batch, new Member(id, "", List.of(), List.of(), false));
        engine.write(batch);
        store.publish();
    }

    @Test
    void detectsDataLossIfAPeerKnowsANewMemberBeforeItServes() {
        DataLossDetector detector = newDetector(false, false);
        assertThat(detector.isRemembered(2)).isFalse();
        assertThat(losses).hasValue(1);

        assertThat(detector.serves()).as("may serve after data loss").isFalse();
        assertThat(detector.isRemembered(2)).isFalse();
    }

    @Test
    void peerOfAnotherHistoryStopsAnEmptyMemberButNotARestoredOne() {
        DataLossDetector restored =
                new DataLossDetector(store, false, false, false, clock::get, losses::incrementAndGet);
        restored.servedInOtherTimeline(2);
        assertThat(restored.serves()).isTrue();

        DataLossDetector empty = newDetector(false, false);
        empty.servedInOtherTimeline(2);
        assertThat(empty.serves()).isFalse();
        assertThat(losses).hasValue(1);
    }

    @Test
    void reportsNoDataLossIfAPeerKnowsTheMemberAfterItServes() {
        DataLossDetector detector = newDetector(false, false);
        assertThat(detector.serves()).isTrue();
        assertThat(detector.isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    @Test
    void existingMemberAcceptsPeersItDoesNotKnowYet() {
        put(1);
        assertThat(newDetector(true, false).isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    /** A sole initial member serves at once, and peers can only have learned of it from the member itself. */
    @Test
    void soleInitialMemberDetectsDataLossIfAnUnknownPeerRemembersIt() {
        DataLossDetector detector = newDetector(true, true);
        put(1);
        assertThat(detector.isRemembered(2)).isFalse();
        assertThat(losses).hasValue(1);

        clock.set(DataLossDetector.YOUNG.toNanos());
        assertThat(detector.isRemembered(2)).isFalse();
        assertThat(losses)
                .as("no further report: the member may have valid data by now")
                .hasValue(1);
    }

    /** By now the member has data, but not the data that its peers rely on. */
    @Test
    void soleInitialMemberRejectsUnknownPeersAfterARestart() {
        DataLossDetector detector = restartInitialMember();
        put(1);
        assertThat(detector.serves()).isTrue();

        assertThat(detector.isRemembered(2)).isFalse();
        assertThat(losses).as("no report: the member's data may be valid").hasValue(0);
    }

    /** The member applies the tail of its log only once there is a leader, and the election may need its peers. */
    @Test
    void acceptsPeersWhenOnlyTheLogHasOtherMembers() {
        DataLossDetector detector = restartInitialMember();
        put(1);
        detector.hasOthersInLog();

        assertThat(detector.isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    /** Peers may have added the third member before this one learns of it. */
    @Test
    void acceptsAllPeersAfterAddingAMember() {
        DataLossDetector detector = newDetector(true, true);
        put(1);
        put(2);
        assertThat(detector.isRemembered(2)).isTrue();
        assertThat(detector.isRemembered(3)).isTrue();
        assertThat(losses).hasValue(0);
    }
}
