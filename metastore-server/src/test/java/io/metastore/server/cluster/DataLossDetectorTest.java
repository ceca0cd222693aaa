package io.metastore.server.cluster;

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

    private DataLossDetector begin(boolean served, boolean foundsAlone) {
        return new DataLossDetector(store, served, foundsAlone, true, clock::get, losses::incrementAndGet);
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
        DataLossDetector life = begin(false, false);
        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).hasValue(1);

        assertThat(life.serves()).as("whether it may serve all the same").isFalse();
        assertThat(life.isRemembered(2)).isFalse();
    }

    @Test
    void reportsNoDataLossIfAPeerKnowsTheMemberAfterItServes() {
        DataLossDetector life = begin(false, false);
        assertThat(life.serves()).isTrue();
        assertThat(life.isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    @Test
    void existingMemberAcceptsPeersItDoesNotKnowYet() {
        put(1);
        assertThat(begin(true, false).isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    /** A sole initial member serves at once, and peers can only have learned of it from the member itself. */
    @Test
    void soleInitialMemberDetectsDataLossIfAnUnknownPeerRemembersIt() {
        DataLossDetector life = begin(true, true);
        put(1);
        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).hasValue(1);

        clock.set(DataLossDetector.YOUNG.toNanos());
        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).as("by now it may have data that count").hasValue(1);
    }

    /** By now the member has data, but not the data that its peers rely on. */
    @Test
    void soleInitialMemberRejectsUnknownPeersAfterARestart() {
        DataLossDetector life = restartInitialMember();
        put(1);
        assertThat(life.serves()).isTrue();

        assertThat(life.isRemembered(2)).isFalse();
        assertThat(losses).as("its data may count").hasValue(0);
    }

    /** The member applies the tail of its log only once there is a leader, and the election may need its peers. */
    @Test
    void acceptsPeersWhenOnlyTheLogHasOtherMembers() {
        DataLossDetector life = restartInitialMember();
        put(1);
        life.hasOthersInLog();

        assertThat(life.isRemembered(2)).isTrue();
        assertThat(losses).hasValue(0);
    }

    /** Peers may have added the third member before this one learns of it. */
    @Test
    void acceptsAllPeersAfterAddingAMember() {
        DataLossDetector life = begin(true, true);
        put(1);
        put(2);
        assertThat(life.isRemembered(2)).isTrue();
        assertThat(life.isRemembered(3)).isTrue();
        assertThat(losses).hasValue(0);
    }
}
